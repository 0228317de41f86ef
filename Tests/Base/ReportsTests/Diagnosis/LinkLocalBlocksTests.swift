import SwarmCore
import Testing

@testable import Reports

struct LinkLocalBlocksTests {
    private func firewall(_ rules: [String]) throws -> Firewall {
        let head =
            ["INPUT", "FORWARD", "OUTPUT"].map { ":\($0) ACCEPT [0:0]" } + [":DOCKER-USER - [0:0]", ":own - [0:0]"]
        let lines = head + (["FORWARD -j DOCKER-USER"] + rules).map { "-A " + $0 }
        return try #require(IPTablesListing.parse(lines.joined(separator: "\n"), command: "iptables"))
    }

    private func places(_ blocks: LinkLocalBlocks) -> [String] {
        blocks.aliases.map { "\($0.hook) \($0.address) \($0.priority)" }
    }

    @Test(arguments: [
        (
            ["OUTPUT -d 169.254.0.0/16 -j own", "own -d 169.254.0.2/32 -j ACCEPT", "own -p tcp -j REJECT"],
            "output destination 0"
        ),
        (["OUTPUT -d 169.254.0.0/16 -m owner ! --uid-owner 0 -j REJECT"], "output destination 0"),
        (["DOCKER-USER -d 169.254.0.0/16 -j DROP"], "forward destination 0"),
        (["DOCKER-USER -d 169.254.0.0/16 -p tcp --dport 80 -j DROP"], "forward destination 0"),
        (["DOCKER-USER -i swm-+ -d 169.254.0.0/16 -j DROP"], "forward destination 0"),
        (["FORWARD -s 169.254.0.0/16 -j DROP"], "forward source 0"),
        (["INPUT -s 169.254.0.0/16 -j DROP"], "input source 0"),
    ])
    func `a block of all link-local addresses gets an alias at its hook alone`(rules: [String], place: String) throws {
        let blocks = LinkLocalBlocks([try firewall(rules)])
        #expect(places(blocks) == [place] && blocks.findings.isEmpty)
    }

    @Test(arguments: [
        ["DOCKER-USER -d 169.254.169.254/32 -j DROP"],
        ["DOCKER-USER -d 169.254.64.0/18 -j DROP"],
        ["DOCKER-USER -d 169.254.0.0/16 -p tcp --dport 5432 -j DROP"],
        ["DOCKER-USER -s 203.0.113.7/32 -d 169.254.0.0/16 -j DROP"],
        ["DOCKER-USER -s 169.254.0.0/16 -d 10.0.0.0/8 -j DROP"],
        ["DOCKER-USER -i eth0 -d 169.254.0.0/16 -j DROP"],
        ["DOCKER-USER -o eth0 -d 169.254.0.0/16 -j DROP"],
        ["INPUT -i eth0 -s 169.254.0.0/16 -j DROP"],
        ["INPUT -i swm-+ -s 169.254.0.0/16 -j DROP"],
        ["OUTPUT -d 169.254.0.0/16 -j ACCEPT", "OUTPUT -j DROP"],
        ["OUTPUT -d 169.254.64.0/18 -j ACCEPT", "OUTPUT -d 169.254.0.0/16 -j DROP"],
        ["OUTPUT -d 128.0.0.0/1 -j DROP"],
    ])
    func `a rule that misses the links, or is meant for them, sees their real addresses`(rules: [String]) throws {
        let blocks = LinkLocalBlocks([try firewall(rules)])
        #expect(blocks.aliases.isEmpty && blocks.findings.isEmpty)
    }

    @Test(arguments: [false, true])
    func `no alias switches off a rule for the links, wherever that rule stands`(isFirst: Bool) throws {
        let rules = [
            "DOCKER-USER -d 169.254.64.0/18 -p tcp --dport 5432 -j DROP", "DOCKER-USER -d 169.254.0.0/16 -j DROP",
        ]
        let blocks = LinkLocalBlocks([try firewall(isFirst ? rules : rules.reversed())])
        #expect(blocks.aliases.isEmpty)
        #expect(blocks.findings.map { $0.message.contains("blocks all of 169.254.0.0/16") } == [true])
    }

    @Test(arguments: [
        ["DOCKER-USER -s 169.254.0.0/16 -j RETURN", "DOCKER-USER -d 169.254.0.0/16 -j DROP"],
        ["INPUT -s 169.254.0.0/16 -p tcp --dport 8001 -j ACCEPT", "INPUT -s 169.254.0.0/16 -j DROP"],
        ["DOCKER-USER -d 169.254.0.0/16 -j DROP", "DOCKER-USER -d 198.18.0.0/15 -j DROP"],
    ])
    func `a firewall that admits link-local senders, or blocks the alias too, gets a note`(rules: [String]) throws {
        let blocks = LinkLocalBlocks([try firewall(rules)])
        #expect(blocks.aliases.isEmpty && blocks.findings.count == 1)
    }

    @Test func `an nftables chain gets its alias at its own priority, also for a set`() throws {
        let listing = """
            {"nftables": [{"table": {"family": "inet", "name": "t"}},
            {"chain": {"name": "c", "hook": "prerouting", "prio": -300, "policy": "accept"}},
            {"rule": {"chain": "c", "expr": [{"match": {"op": "==",
            "left": {"payload": {"protocol": "ip", "field": "saddr"}},
            "right": {"set": [{"prefix": {"addr": "169.254.0.0", "len": 16}}, "192.0.2.1"]}}}, {"drop": null}]}}]}
            """
        let firewall = try #require(NFTablesListing(listing)?.firewall)
        #expect(places(LinkLocalBlocks([firewall])) == ["prerouting source -300"])
    }

    @Test func `a block with an alias closes no port to IPv6 clients`() throws {
        var host = HostFacts()
        host.firewalls = [try firewall(["DOCKER-USER -d 169.254.0.0/16 -j DROP"])]
        host.ipv6Addresses = [("eth0", try #require(IPv6Address("2001:db8::11")))]
        let mirror = FirewallMirror(host)
        #expect(mirror.stages.isEmpty && mirror.withoutRefusals.aliases.count == 1)
    }
}
