import Foundation
import Overlay
import Reports
import SwarmCore
import Testing

@testable import LinuxNetwork

/// The verdicts of a firewall on real packets. The scenario `firewall.sh` has the real firewalls.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2)))
struct FirewallMirrorKernelTests {
    private func mirror(_ listing: String) throws -> FirewallMirror {
        var host = HostFacts()
        host.firewalls = [try #require(IPTablesListing.parse(listing, command: "iptables"))]
        return FirewallMirror(host)
    }

    private func answers(_ nodes: IPv6Cluster, at address: String) -> Bool {
        let command = "timeout 2 " + nodes.peer("tcp \(address) 8080 10")
        return IPSubnet(nodes.cluster.client(command)) != nil
    }

    @Test(arguments: [(true, false), (false, false), (false, true)])
    func `a port that is closed for IPv4 is closed to forwarded, translated and relayed IPv6 clients`(
        isDualStack: Bool, isOldKernel: Bool
    ) async throws {
        try await IPv6Cluster(isDualStack: isDualStack, isOldKernel: isOldKernel).run { nodes in
            let network = nodes.cluster.networks[0]
            #expect(await eventually { answers(nodes, at: "fd00:198:18::1") })
            await network.setMirror(try mirror(":INPUT ACCEPT [0:0]\n-A INPUT -p tcp --dport 8080 -j DROP"))
            #expect(await network.mirrorFailure == nil && !answers(nodes, at: "fd00:198:18::1"))
            #expect(IPSubnet(nodes.fromHost(1, "tcp fd00:198:18::1 8080 10")) != nil)
            await network.setMirror(FirewallMirror())
            #expect(answers(nodes, at: "fd00:198:18::1"))
        }
    }

    @Test func `another node with a public address counts as a private client`() async throws {
        try await IPv6Cluster(isDualStack: false, isOldKernel: false).run { nodes in
            let network = nodes.cluster.networks[0]
            _ = nodes.cluster.host(1, "ip address add 203.0.113.1/24 dev lan0")
            _ = nodes.cluster.client("ip address add 203.0.113.200/24 dev lan0")
            #expect(await eventually { answers(nodes, at: "203.0.113.1") })
            await network.setMirror(try mirror(":INPUT DROP [0:0]"))
            #expect(!answers(nodes, at: "203.0.113.1"))
            var desired = nodes.desired(1)
            desired.tunnel?.peers.insert(try #require(IPv4Address("203.0.113.200")))
            _ = await network.apply(desired)
            #expect(answers(nodes, at: "203.0.113.1"))
        }
    }
}
