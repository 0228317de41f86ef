import Foundation
import Reports
import SwarmCore
import Testing

@Suite struct FirewallTests {
    private static let ufw = """
        *filter
        :INPUT DROP [0:0]
        :FORWARD DROP [0:0]
        :ufw-before-input - [0:0]
        :ufw-not-local - [0:0]
        :ufw-user-input - [0:0]
        -A INPUT -j ufw-before-input
        -A INPUT -m limit --limit 3/min -j LOG --log-prefix "[UFW BLOCK] "
        -A ufw-before-input -i lo -j ACCEPT
        -A ufw-before-input -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
        -A ufw-before-input -p icmp -m icmp --icmp-type 8 -j ACCEPT
        -A ufw-before-input -j ufw-not-local
        -A ufw-before-input -j ufw-user-input
        -A ufw-not-local -m addrtype --dst-type LOCAL -j RETURN
        -A ufw-not-local -j DROP
        -A ufw-user-input -p tcp -m tcp --dport 22 -m comment --comment "not -j DROP" -j ACCEPT

        """
    private static let forwarding = """
        -A FORWARD -i swm-+ -m comment --comment swarmd -j ACCEPT
        -A FORWARD -o swm-+ -m comment --comment swarmd -j ACCEPT

        """

    private func node(iptables: String) throws -> SampleNode {
        var node = SampleNode()
        node.host.firewalls = [try #require(IPTablesListing.parse(iptables, command: "iptables-nft"))]
        return node
    }

    /// A table with an input chain of the given policy. Each rule is a chain's name and its statements.
    private func node(policy: String, extra: String = "", _ rules: [(String, String)]) throws -> SampleNode {
        let items =
            [
                #"{"table": {"family": "inet", "name": "fw"}}"#,
                #"{"chain": {"name": "input", "hook": "input", "policy": "\#(policy)"}}"#, extra,
            ].filter { !$0.isEmpty } + rules.map { #"{"rule": {"chain": "\#($0)", "expr": [\#($1)]}}"# }
        let text = #"{"nftables": [\#(items.joined(separator: ","))]}"#
        var node = SampleNode()
        node.host.firewalls = [try #require(NFTablesListing(text)?.firewall)]
        return node
    }

    private func ports(_ header: String, _ value: String) -> String {
        #"{"match": {"op": "==", "left": {"payload": {"protocol": "\#(header)", "field": "dport"}}, "#
            + #""right": \#(value)}}"#
    }

    @Test(arguments: [
        ("-A ufw-user-input -p udp --dport 4789 -j ACCEPT", false),
        ("-A ufw-user-input -i eth1 -p udp --dport 4789 -m state --state NEW -j ACCEPT", true),
        ("-A ufw-user-input -p udp --dport 4789 -m conntrack --ctstate NEW,UNTRACKED -j ACCEPT", false),
        ("-A ufw-user-input -p tcp -m conntrack --ctstate NEW -j ACCEPT", false),
        ("-A INPUT -m conntrack --ctstate NEW -j LOG", false),
        ("-A INPUT -m conntrack --ctstate NEW -j ufw-user-input", true),
        ("-A INPUT -m conntrack --ctstate INVALID,UNTRACKED -j DROP", true),
        (":OUTPUT ACCEPT [0:0]\n-A OUTPUT -p udp -m conntrack --ctstate NEW -j ACCEPT", false),
        (":OUTPUT DROP [0:0]\n-A OUTPUT -p udp -m conntrack --ctstate NEW -j ACCEPT", true),
    ])
    func `a port needs tracking only if its state can decide about a drop`(rules: String, isNeeded: Bool) throws {
        let firewall = try #require(IPTablesListing.parse(Self.ufw + rules, command: "iptables"))
        #expect(firewall.needsTracking(of: HostPort(4789, "udp")) == isNeeded)
    }

    @Test func `ufw's defaults block the swarm ports and the remedy is in ufw's terms`() throws {
        let problems = try node(iptables: Self.ufw + Self.forwarding).report.problems
        #expect(problems.count == 1)
        #expect(problems.first?.message.hasPrefix("ufw blocks 2377/tcp, 7946/tcp, 7946/udp, 4789/udp") == true)
        #expect(problems.first?.remedy?.contains("ufw allow 2377/tcp && ufw allow 7946/tcp") == true)
    }

    @Test func `a lone node on loopback needs no port and a node outside a swarm gets a note`() throws {
        var node = try node(iptables: Self.ufw + Self.forwarding)
        (node.daemon.advertiseAddress, node.daemon.peers) = (IPv4Address("127.0.0.1"), [])
        #expect(node.summary.isEmpty)
        node.daemon = DaemonState()
        #expect(node.summary == ["note firewall"])
    }

    @Test(arguments: [
        ("-s 192.0.2.0/24", true), ("-s 198.51.100.0/24", false), ("! -s 192.0.2.12/32", false), ("-i eth+", true),
        ("-i eth1", false), ("-m set --match-set nodes src", true), ("-p udp", false),
    ])
    func `an accept rule counts if it may match the other nodes`(match: String, isOpen: Bool) throws {
        let node = try node(iptables: Self.ufw + Self.forwarding + "-A ufw-user-input \(match) -j ACCEPT")
        #expect(node.summary.isEmpty == isOpen)
    }

    @Test func `a dropping forward chain is a problem only without swarmd's rules`() throws {
        let open = """
            -A ufw-user-input -p tcp -m multiport --dports 2377,7900:8000 -j ACCEPT
            -A ufw-user-input -p udp -m multiport --dports 4789,7946 -j ACCEPT

            """
        #expect(try node(iptables: Self.ufw + open + Self.forwarding).summary.isEmpty)
        let problem = try #require(try node(iptables: Self.ufw + open).report.problems.first)
        #expect(problem.remedy?.contains("iptables-nft -I FORWARD -i swm-+ -j ACCEPT") == true)
    }

    @Test func `an nftables rule that drops one port is found`() throws {
        let node = try node(policy: "accept", [("input", ports("udp", "4789") + #",{"counter": {}},{"drop": null}"#)])
        let problem = try #require(node.report.problems.first)
        #expect(problem.message.hasPrefix("the nftables table inet fw blocks 4789/udp,"))
        #expect(problem.remedy?.contains("nft insert rule inet fw input udp dport 4789 accept") == true)
    }

    @Test func `nftables sets, ranges and verdict maps are evaluated`() throws {
        let states =
            #"{"vmap": {"key": {"ct": {"key": "state"}}, "data": {"set": "#
            + #"[["established", {"accept": null}], ["new", {"jump": {"target": "filter_INPUT_ZONES"}}]]}}}"#
        let extra =
            #"{"chain": {"name": "filter_INPUT_ZONES"}},"#
            + #"{"set": {"name": "open", "elem": [2377, {"range": [7000, 8000]}]}}"#
        let node = try node(
            policy: "drop", extra: extra,
            [("input", states), ("filter_INPUT_ZONES", ports("th", #""@open""#) + #",{"accept": null}"#)])
        let problem = try #require(node.report.problems.first)
        #expect(problem.message.hasPrefix("firewalld blocks 4789/udp,"))
        #expect(problem.remedy?.contains("firewall-cmd --permanent --add-port=4789/udp") == true)
    }
}
