import SwarmCore
import Testing

@testable import Reports

struct FirewallMirrorTests {
    private static let (stranger, office, lan) = ("198.51.100.9", "203.0.113.7", "10.0.0.5")
    private static let stranger6 = "2001:db8::9"

    private func mirror(_ rules: String..., policy: String = "DROP", ipv6: [String]? = nil, ipset: String? = nil) throws
        -> FirewallMirror
    {
        func table(_ rules: [String], _ command: String, _ policy: String) throws -> Firewall {
            let head = [":INPUT \(policy) [0:0]", ":FORWARD DROP [0:0]", ":DOCKER-USER - [0:0]", ":own - [0:0]"]
            let lines = head + (["FORWARD -j DOCKER-USER"] + rules).map { "-A " + $0 }
            return try #require(IPTablesListing.parse(lines.joined(separator: "\n"), command: command) { _ in ipset })
        }
        var host = HostFacts()
        host.firewalls = [try table(rules, "iptables", policy)]
        host.ipv6Firewalls = try ipv6.map { [try table($0, "ip6tables", "ACCEPT")] } ?? []
        host.addresses = [.init("eth0", try #require(IPv4Subnet("192.0.2.11/32")))]
        host.ipv6Addresses = [("eth0", try #require(IPv6Address("2001:db8::11")))]
        return FirewallMirror(host)
    }

    private func admits(_ mirror: FirewallMirror, _ client: String, _ port: UInt16, on link: String = "eth0") throws
        -> Bool
    {
        func number(_ text: String) throws -> UInt128 {
            try #require(NumberSet(addresses: text)?.ranges.first).lowerBound
        }
        let (isIPv6, source) = (client.contains(":"), try number(client))
        let destination = try number(isIPv6 ? "2001:db8::11" : "192.0.2.11")
        let audience: FirewallMirror.Audience =
            ClientSpace(isIPv6: isIPv6).clients(.public).contains(source) ? .public : .private
        return !mirror.stages.filter { $0.isIPv6 == isIPv6 }.flatMap(\.ports).contains { refusal, ports in
            ports.contains { $0.transport == "tcp" && $0.range.contains(port) }
                && refusal.regions[audience]?[FirewallMirror.position(of: link, in: mirror.links)]
                    .sources(calling: destination).contains(source) == true
        }
    }

    @Test func `a host that drops nothing has no stage`() throws {
        #expect(FirewallMirror(HostFacts()).stages.isEmpty)
        let open = try mirror(
            "INPUT -p tcp --dport 22 -j ACCEPT", "INPUT -m state --state INVALID -j DROP", policy: "ACCEPT")
        #expect(open.stages.isEmpty && open.restrictions.isEmpty)
    }

    @Test func `the web and private clients pass a firewall that does not name their port`() throws {
        let closed = try mirror("INPUT -i lo -j ACCEPT")
        #expect(try admits(closed, Self.stranger, 80) && admits(closed, Self.stranger, 443))
        #expect(try admits(closed, Self.lan, 5432) && !admits(closed, Self.stranger, 5432))
        let restriction = try #require(closed.restrictions.first)
        #expect(restriction.ports.prefix(3).map(\.description) == ["1-79", "81-442", "444-65535"])
        #expect(
            restriction.remedy(for: RulePorts(53, transport: "udp"))
                == "run `iptables -I INPUT -p udp --dport 53 -j ACCEPT`")
    }

    @Test(arguments: [443, 5432] as [UInt16])
    func `a rule that names the port decides for everyone`(port: UInt16) throws {
        let listed = try mirror("INPUT -s \(Self.office)/32 -p tcp --dport \(port) -j ACCEPT")
        #expect(try admits(listed, Self.office, port))
        for client in [Self.stranger, Self.lan, Self.stranger6] { #expect(try !admits(listed, client, port)) }
        #expect(listed.restrictions.filter { $0.covers(RulePorts(port, transport: "tcp")) }.map(\.extent) == [.most])
    }

    @Test func `a ban by fail2ban closes the web to that client alone`() throws {
        let banned = try mirror(
            "INPUT -p tcp -m multiport --dports 80,443 -j own", "own -s \(Self.office)/32 -j REJECT", "own -j RETURN")
        #expect(try !admits(banned, Self.office, 443) && admits(banned, Self.stranger, 443))
        #expect(try admits(banned, Self.stranger6, 443))
    }

    @Test(arguments: [
        ("-i eth+", true), ("-i wg0", false), ("! -i eth0", false), ("-d 192.0.2.11/32", true),
        ("-d 192.0.2.12/32", false),
        ("-p tcp -m tcp ! --tcp-flags FIN,SYN,RST,ACK SYN", false), ("-p tcp -m tcp --tcp-flags SYN,ACK SYN", true),
        ("-p tcp -m tcp --sport 53", false), ("-m addrtype --dst-type MULTICAST", false),
        ("-m addrtype --dst-type LOCAL", true),
        ("-m iprange --src-range 198.51.100.1-198.51.100.9", true), ("-m conntrack --ctstate DNAT", false),
        ("-m limit --limit 5/sec", true), ("-m mark --mark 0x1", false),
        ("-p tcp --dport 5432 -m geoip --src-cc DE", false),
        ("-m set --match-set friends src", true), ("-m set ! --match-set friends src", false), ("-p udp", false),
    ])
    func `an accept rule admits the clients that it matches`(match: String, isOpen: Bool) throws {
        let ipset = "create friends hash:net family inet\nadd friends 198.51.100.0/24\n"
        #expect(try admits(mirror("INPUT \(match) -j ACCEPT", ipset: ipset), Self.stranger, 5432) == isOpen)
    }

    @Test func `a drop that cannot be evaluated blocks nobody, and doctor says so`() throws {
        let unsure = try mirror("INPUT -p tcp --dport 5432 -m geoip ! --src-cc DE -j DROP", policy: "ACCEPT")
        #expect(unsure.stages.isEmpty)
        let findings = unsure.findings(about: [80, 5432].map { RulePorts($0, transport: "tcp") }, isHeld: false)
        #expect(
            findings.count == 1 && findings[0].message.hasSuffix("cannot evaluate, and that may apply to port 5432/tcp")
        )
    }

    @Test func `an accept that cannot be evaluated admits no stranger, except to the web`() throws {
        let knock = try mirror("INPUT -p tcp -m multiport --dports 443,5432 -m recent --rcheck --name KNOCK -j ACCEPT")
        #expect(try !admits(knock, Self.stranger, 5432) && admits(knock, Self.stranger, 443))
        #expect(try admits(knock, "10.0.0.7", 5432))
    }

    @Test func `rules apply in order, through jumps and returns`() throws {
        let nested = try mirror(
            "INPUT -j own", "INPUT -p tcp --dport 5000:6000 -j ACCEPT", "own -s \(Self.office)/32 -j RETURN",
            "own -i wg0 -j ACCEPT", "own -j DROP")
        #expect(try admits(nested, Self.office, 5432) && !admits(nested, Self.office, 6001))
        #expect(try !admits(nested, Self.stranger, 5432) && admits(nested, Self.stranger, 7000, on: "wg0"))
    }

    @Test func `a block list of thousands of rules applies, and leaves IPv6 open`() throws {
        let bans = (0..<2000).map { "INPUT -s 198.51.\($0 / 100 + 90).\($0 % 100 * 2 + 1)/32 -j DROP" }
        let listed = try mirror(bans.joined(separator: "\n-A "), policy: "ACCEPT")
        #expect(try !admits(listed, Self.stranger, 5432) && admits(listed, "198.51.100.10", 5432))
        #expect(try admits(listed, Self.stranger6, 5432))
    }

    @Test func `a restriction in DOCKER-USER closes IPv6 until a rule for IPv6 admits clients`() throws {
        let match = "-p tcp -m conntrack --ctorigdstport 8080"
        let rule = "DOCKER-USER ! -s \(Self.office)/32 \(match) -j DROP"
        let closed = try mirror(rule, policy: "ACCEPT", ipv6: ["INPUT -p tcp --dport 8080 -j ACCEPT"])
        #expect(try !admits(closed, Self.stranger6, 8080) && !admits(closed, "fd00::5", 8080))
        #expect(try admits(closed, Self.stranger6, 8081))
        #expect(
            try admits(mirror(rule, policy: "ACCEPT", ipv6: ["DOCKER-USER \(match) -j RETURN"]), Self.stranger6, 8080))
    }

    @Test func `a drop in DOCKER-USER for the host's own address closes IPv6 too`() throws {
        let rule = "DOCKER-USER -p tcp -m conntrack --ctorigdst 192.0.2.11 --ctorigdstport 8080 -j DROP"
        #expect(try !admits(mirror(rule, policy: "ACCEPT"), Self.stranger6, 8080))
    }

    @Test func `a VPN's rule against forged private sources restricts no port`() throws {
        #expect(try mirror("INPUT -s 100.64.0.0/10 ! -i tailscale0 -j DROP", policy: "ACCEPT").restrictions.isEmpty)
    }

    @Test func `a summary survives its text form, and other text is none`() throws {
        var summary = FirewallSummary()
        summary.restrictions = try mirror("INPUT -p udp --dport 53 -j ACCEPT").restrictions
        (summary.isHeld, summary.containerPorts) = (true, [RulePorts(54, transport: "udp")])
        #expect(FirewallSummary(summary.description) == summary && FirewallSummary("{") == nil)
    }
}
