import Foundation
import LoadBalancer
import Overlay
import SwarmCore
import Testing

@testable import LinuxNetwork

/// The routing mesh with real packets: who may use it, small links, connection tracking, and restarts.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct IngressTests {
    private let mesh: MeshTests = MeshTests()

    @Test(arguments: [1, 2])
    func `a task gets packets on ingress only from a balancer`(callerNode: Int) async throws {
        let nodes: IPv6Cluster = IPv6Cluster(isDualStack: true, isOldKernel: false)
        nodes.tasks[1].node = callerNode
        try await nodes.run { nodes in
            let (cluster, server, caller) = (nodes.cluster, nodes.tasks[0], nodes.tasks[1])
            let mapping: IPv6Mapping = try #require(nodes.desired(2).networks["ingress"]?.ipv6)
            let targets: [String] = ["\(server.ingress)", "\(mapping.address(for: server.ingress))"]
            let counter: String =
                "table inet t { chain c { type filter hook input priority 0; udp dport 9 counter; }; }"
            #expect(cluster.inside(server, "nft '\(counter)'") == "")
            func sendDirectlyAndThroughGateways() {
                let gateways: [MACAddress] = [1, 2].map { MACAddress(doorOf: cluster.nodeAddress($0)) }
                for mac in [MACAddress(derivedFrom: server.ingress)] + gateways {
                    for target in targets {
                        let send: String =
                            "ip neigh replace \(target) lladdr \(mac) dev eth0; echo >/dev/udp/\(target)/9"
                        #expect(cluster.inside(caller, "bash -c '\(send)'") == "")
                    }
                }
            }
            func expectOnlyPublishedPorts() {
                #expect(nodes.fromOutside("tcp 198.18.0.1 8080 10") == TestCluster.clientAddress)
                #expect(nodes.fromOutside("tcp fd00:198:18::1 8080 10") == IPv6Cluster.client)
                #expect(cluster.inside(server, "nft list table inet t").contains("packets 0 "))
            }
            func removeFilter(from node: Int) {
                let commands: String = "delete table bridge swarm_ingress; flush chain inet swarm_gateway forward"
                #expect(cluster.sandbox(node, "ingress", "nft '\(commands)'") == "")
            }
            #expect(cluster.inside(caller, nodes.peer("tcp 198.18.0.\(callerNode) 8080 10")) == "10.0.0.254")
            sendDirectlyAndThroughGateways()
            expectOnlyPublishedPorts()

            // A restart restores the filter.
            removeFilter(from: 2)
            try await cluster.restart(2)
            await nodes.apply()
            sendDirectlyAndThroughGateways()
            expectOnlyPublishedPorts()

            for node in [1, 2] { removeFilter(from: node) }
            sendDirectlyAndThroughGateways()
            #expect(await eventually { !cluster.inside(server, "nft list table inet t").contains("packets 0 ") })
        }
    }

    @Test func `a published port works between nodes with unequal MTUs`() async throws {
        try await mesh.withCluster(2, [MeshTests.b]) { cluster in
            // Virtual links pass offloaded segments of any size.
            for node in [1, 2] { _ = cluster.host(node, "ip link set lan0 gso_max_segs 1") }
            for (first, second) in [(1300, 1500), (1500, 1300)] {
                _ = cluster.host(1, "ip link set lan0 mtu \(first)")
                _ = cluster.host(2, "ip link set lan0 mtu \(second)")
                for network in cluster.networks { _ = await network.repair() }
                #expect(cluster.client("curl -sm 20 198.18.0.1:8080/big | wc -c") == "3000000")
                #expect(cluster.host(1, "curl -sm 20 127.0.0.1:8080/big | wc -c") == "3000000")
            }
        }
    }

    @Test func `tunnel packets are untracked until the firewall changes`() async throws {
        try await mesh.withCluster(2, [MeshTests.b]) { cluster in
            let network: KernelNetwork = cluster.networks[0]
            let rules: String = ["input", "output"].map {
                "chain \($0) { type filter hook \($0) priority 0; udp dport 4789 ct state untracked counter; }; "
            }.joined()
            #expect(cluster.host(1, "nft 'table inet t { \(rules)}'") == "")
            let revision: FirewallRevision = try #require(await network.firewallRevision)
            await network.setTunnelTracking(false, for: revision)
            #expect(cluster.client("curl -sm 20 198.18.0.1:8080/cgi-bin/who").hasPrefix("b "))
            #expect(!cluster.host(1, "nft list table inet t").contains("packets 0 "))

            #expect(cluster.host(1, "nft add rule inet t input ct state untracked drop") == "")
            _ = await network.repair()
            await network.setTunnelTracking(false, for: revision)
            #expect(cluster.client("curl -sm 20 198.18.0.1:8080/cgi-bin/who").hasPrefix("b "))
        }
    }

    @Test func `a restart replaces a table of another layout, and a copy that a crash left`() async throws {
        try await mesh.withCluster(1, [MeshTests.a]) { cluster in
            let expected: String = cluster.host(1, "nft list table inet swarmd")
            let old: String = "{ chain stale { }; map ports { type inet_proto . inet_service : verdict; }; }"
            #expect(cluster.host(1, "nft delete table inet swarmd") == "")
            for name in ["swarmd", "swarmd_next"] { #expect(cluster.host(1, "nft 'table inet \(name) \(old)'") == "") }
            try await cluster.restart(1)
            await cluster.apply([MeshTests.a])
            #expect(cluster.host(1, "nft list table inet swarmd") == expected)
            #expect(!cluster.host(1, "nft list tables").contains("_next"))
            #expect(cluster.client("curl -sm 20 198.18.0.1:8080/cgi-bin/who").hasPrefix("a "))
        }
    }
}
