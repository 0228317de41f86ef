import LoadBalancer
import Reports
import SwarmCore
import Testing

@testable import Overlay

@Suite struct UserChainTests {
    private static let jump = "-j DOCKER-USER"
    private static let ours = "-i swm-+ -m comment --comment swarmd -j ACCEPT"

    private func chain(_ forward: [String], _ rules: [String] = []) -> UserChain {
        func parse(_ rules: [String]) -> ForwardChain {
            ForwardChain(iptablesListing: rules.map { "-A CHAIN " + $0 }.joined(separator: "\n"))
        }
        return UserChain(forward: parse(forward), rules: parse(rules).rules)
    }

    private func notes(_ rules: [String], ports: [PublishedPort] = []) -> [String] {
        var host = HostRuleset()
        for (port, inner) in zip(ports, HostPlanner.renumbered(ports)) {
            host.ports[port.key] = HostRuleset.Target(address: IPv4Address(1), port: inner.publishedPort)
        }
        let listing = rules.map { "-A DOCKER-USER " + $0 }.joined(separator: "\n")
        return UserChainReview(program: "iptables", listing: listing).findings(for: ports, in: host).map(\.message)
    }

    @Test func `exactly one jump comes before the rules that accept containers' packets`() {
        #expect(chain([]).repair == UserChain.Repair(delete: [], insertsJump: true))
        #expect(chain(["-j ts-forward", Self.jump, Self.ours]).repair == nil)
        #expect(chain([Self.ours, Self.jump]).repair == UserChain.Repair(delete: [2], insertsJump: true))
        #expect(chain([Self.jump, Self.jump]).repair == UserChain.Repair(delete: [2], insertsJump: false))
        #expect(chain([Self.jump, "-m comment --comment mine " + Self.jump]).repair == nil)
    }

    @Test func `only rules without a jump are dormant`() {
        #expect(chain([], ["-s 192.0.2.9/32 -j DROP"]).isDormant)
        #expect(!chain([Self.jump], ["-s 192.0.2.9/32 -j DROP"]).isDormant)
        #expect(!chain([], ["-j RETURN"]).isDormant && !chain([]).isDormant)
    }

    @Test func `rules that miss our addresses or links, or follow a RETURN, are named`() {
        let deny = "-d 172.16.0.0/12 -m conntrack --ctstate NEW -j ufw-docker-logging-deny"
        #expect(notes(["-i docker0 -o docker0 -j ACCEPT", deny, "-j RETURN"]).count == 1)
        #expect(notes(["-s 172.16.0.0/12 -j RETURN", deny]).first?.contains("drop the tasks' own") == true)
        #expect(notes([deny, "-d 169.254.64.0/18 -j DROP"]) == [])
        #expect(notes(["-i docker0 -d 10.0.0.0/8 -j REJECT"]).count == 1)
        #expect(notes(["-j RETURN", "-s 192.0.2.9/32 -j DROP"]).count == 1)
        #expect(notes(["! -s 192.0.2.0/24 -i eth0 -j DROP", "-j RETURN"]) == [])
    }

    @Test func `a rule for a container's own port is named if the chain sees another number`() {
        let ban = "-p tcp -m multiport --dports 80,443 -j f2b-web"
        var port = PublishedPort(transport: .tcp, publishedPort: 80, targetPort: 80, mode: .host, backends: [])
        #expect(notes([ban], ports: [port]) == [])
        port.hostAddress = IPv4Address("192.0.2.1")
        #expect(notes([ban], ports: [port]).count == 1)
        #expect(notes([ban, "-p tcp -m conntrack --ctorigdstport 80 -j f2b-web"], ports: [port]) == [])
    }
}
