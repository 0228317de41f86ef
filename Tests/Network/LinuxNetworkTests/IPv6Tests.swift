import Foundation
import LoadBalancer
import Overlay
import SwarmCore
import Testing

@testable import LinuxNetwork

/// IPv6 on two nodes, with real packets.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(3))) struct IPv6Tests {
    private static let (node1, node2): (String, String) = ("fd00:198:18::1", "fd00:198:18::2")
    private static let client: String = IPv6Cluster.client
    private static let refused: String = "ConnectionRefusedError"

    /// A UDP client that keeps its port must reach the task that replaces its own.
    private func expectFlowToMove(_ nodes: IPv6Cluster) async {
        func isAnswered() -> Bool {
            let seen: String = nodes.fromOutside("udp \(Self.node1) 5353 1 20000")
            return seen == Self.client || seen.hasPrefix("240.6.")
        }
        #expect(await eventually(isAnswered))
        nodes.tasks[0] = TestCluster.Workload(id: "next", node: 2, number: 22)
        await nodes.apply()
        await nodes.serve(nodes.tasks[0])
        #expect(await eventually(isAnswered))
    }

    @Test func `an IPv4-only task answers IPv6 clients through the translator`() async throws {
        try await IPv6Cluster(isDualStack: false, isOldKernel: false).run { nodes in
            let seen: String = nodes.fromOutside("tcp \(Self.node1) 8080 3000000")
            #expect(seen.hasPrefix("240.6."))
            #expect(nodes.fromOutside("tcp \(Self.node2) 8080 10") == seen)
            #expect(await eventually { nodes.fromOutside("udp \(Self.node1) 5353 1") == seen })
            // In fragments both ways. The first attempt teaches the client the overlay's MTU.
            #expect(await eventually { nodes.fromOutside("udp \(Self.node1) 5353 5000") == seen })
            for address in ["::1", Self.node1] {
                #expect(nodes.fromHost(1, "tcp \(address) 8080 300000").hasPrefix("240.6."))
            }
            if IPv6Cluster.hasLinkForwarding { #expect(nodes.setting(1, "all.forwarding") == "0") }

            await nodes.cluster.networks[0].shutdown(removeEverything: false)
            #expect(nodes.fromOutside("tcp \(Self.node1) 8080 10") == seen)
            try await nodes.cluster.restart(1)
            await nodes.apply()
            #expect(await nodes.cluster.networks[0].repair() == [])
            await expectFlowToMove(nodes)

            nodes.tasks[0].isServing = false
            await nodes.apply()
            #expect(nodes.fromOutside("tcp \(Self.node1) 8080 10") == Self.refused)
            #expect(nodes.fromOutside("udp \(Self.node1) 5353 10") == Self.refused)
        }
    }

    @Test func `without per-link forwarding, the daemon relays and the host stays as it is`() async throws {
        try await IPv6Cluster(isDualStack: false, isOldKernel: true).run { nodes in
            #expect(nodes.fromOutside("tcp \(Self.node1) 8080 8000000") == "10.0.0.254")
            #expect(nodes.fromOutside("tcp \(Self.node1) 8080 0") == "10.0.0.254")
            #expect(await eventually { nodes.fromOutside("udp \(Self.node1) 5353 5000") == "10.0.0.254" })
            #expect(nodes.fromHost(1, "tcp ::1 8080 10") == "10.0.0.254")
            #expect(nodes.setting(1, "all.forwarding") == "0")

            await nodes.cluster.networks[0].shutdown(removeEverything: false)
            #expect(nodes.fromOutside("tcp \(Self.node1) 8080 10") == Self.refused)
            try await nodes.cluster.restart(1)
            for isServing in [true, false, true] {
                nodes.tasks[0].isServing = isServing
                await nodes.apply()
                #expect(nodes.fromOutside("tcp \(Self.node1) 8080 10") == (isServing ? "10.0.0.254" : Self.refused))
            }
        }
    }

    @Test func `a dual-stack task has IPv6 neighbours, a virtual IP, egress and its client's address`() async throws {
        try await IPv6Cluster(isDualStack: true, isOldKernel: false).run { nodes in
            #expect(await eventually { nodes.fromCaller("tcp fd00:1::15 80 300000") == "fd00:1::a" })
            #expect(nodes.fromCaller("tcp fd00:1::5 80 10") == "fd00:1::a")
            for node in [Self.node1, Self.node2] {
                #expect(nodes.fromOutside("tcp \(node) 8080 300000") == Self.client)
            }
            #expect(nodes.fromHost(1, "tcp ::1 8080 10") == "fd73:776d:6400:1::fe")
            #expect(nodes.fromCaller("tcp \(Self.node1) 8080 10") == "fd73:776d:6400:1::fe")
            nodes.cluster.background("nsenter --net=/run/netns/\(nodes.cluster.name)x \(nodes.peer("serve ::"))")
            #expect(await eventually { nodes.fromCaller("tcp \(Self.client) 80 10") == Self.node1 })

            try await nodes.cluster.restart(1)
            await nodes.apply()
            #expect(await nodes.cluster.networks[0].repair() == [])
            await expectFlowToMove(nodes)
        }
    }

    @Test(.enabled(if: IPv6Cluster.hasLinkForwarding, "needs Linux 6.17"), arguments: [false, true])
    func `the host keeps its advertised routes and does not become a router`(isOldKernel: Bool) async throws {
        let nodes: IPv6Cluster = IPv6Cluster(isDualStack: true, isOldKernel: isOldKernel)
        func hasRouter(_ address: String) -> Bool {
            nodes.cluster.host(1, "ip -6 route show default").contains("via \(address) ")
        }
        _ = nodes.cluster.client("ip addr add fe80::201/64 dev lan0 nodad")
        #expect(await eventually { nodes.fromOutside("advertise fe80::200") == "" && hasRouter("fe80::200") })
        try await nodes.run { nodes in
            #expect(nodes.setting(1, "all.forwarding") == (isOldKernel ? "1" : "0"))
            #expect(await eventually { nodes.fromOutside("tcp \(Self.node1) 8080 10") == Self.client })
            #expect(hasRouter("fe80::200") && nodes.setting(1, "lan0.accept_ra") == "1")
            #expect(await eventually { nodes.fromOutside("advertise fe80::201") == "" && hasRouter("fe80::201") })

            // Node 2 refuses the connection if node 1 routes it there.
            _ = nodes.cluster.host(2, "ip addr add fd00:2::2/128 dev lo nodad")
            _ = nodes.cluster.host(1, "ip route add fd00:2::2 via \(Self.node2)")
            _ = nodes.cluster.client("ip route add fd00:2::2 via \(Self.node1)")
            _ = nodes.cluster.client("sysctl -qw net.ipv6.conf.lan0.accept_redirects=0")
            #expect(nodes.fromOutside("udp fd00:2::2 9 1") == "TimeoutError")
            _ = nodes.cluster.host(1, "sysctl -qw net.ipv6.conf.all.forwarding=1")
            _ = await nodes.cluster.networks[0].repair()
            #expect(await eventually { nodes.fromOutside("udp fd00:2::2 9 1") == Self.refused })

            await nodes.cluster.networks[1].shutdown(removeEverything: true)
            #expect(nodes.setting(2, "all.forwarding") == "0" && nodes.setting(2, "lan0.force_forwarding") == "0")
            #expect(nodes.cluster.host(2, "nft list tables") == "")
        }
    }

    @Test(arguments: [false, true])
    func `deleted IPv6 state is repaired, and a firewall is opened`(isDualStack: Bool) async throws {
        try await IPv6Cluster(isDualStack: isDualStack, isOldKernel: false).run { nodes in
            let network: KernelNetwork = nodes.cluster.networks[0]
            let watcher = Task.detached { await NetworkWatcher.run(network) }
            defer { watcher.cancel() }
            func works() -> Bool {
                let seen: String = nodes.fromOutside("udp \(Self.node1) 5353 1")
                guard isDualStack else { return seen.hasPrefix("240.6.") }
                return seen == Self.client && nodes.fromCaller("tcp fd00:1::5 80 1") == "fd00:1::a"
            }
            let uplinks: String = "for link in $(ip -o link | grep -o \"swm-u[0-9]*\"); do"
            let damage: [String] =
                isDualStack
                ? ["\(uplinks) ip -6 addr flush dev $link; done", "ip6tables-legacy -P FORWARD DROP"]
                : [
                    "nft delete table ip6 swarmd", "\(uplinks) tc qdisc del dev $link clsact; done",
                    "\(uplinks) ip link del $link; done", "ip6tables-nft -P FORWARD DROP",
                    "sysctl -qw net.ipv6.conf.all.forwarding=1 net.ipv6.conf.all.forwarding=0",
                ]
            for command in damage {
                _ = nodes.cluster.host(1, "sh -c '\(command)'")
                #expect(await eventually(works), "\(command)")
            }
            guard isDualStack else { return }
            _ = nodes.cluster.sandbox(1, "app", "ip -6 addr flush dev br0 scope global")
            _ = nodes.cluster.sandbox(1, "app", "ip -6 neigh flush dev vx0 nud permanent")
            _ = nodes.cluster.inside(IPv6Cluster.caller, "ip -6 addr flush scope global")
            _ = await network.repair()
            #expect(await eventually(works))
        }
    }

    @Test func `a host with IPv6 disabled serves IPv4, and refuses a port on an IPv6 address`() async throws {
        let nodes: IPv6Cluster = IPv6Cluster(isDualStack: true, isOldKernel: false)
        _ = nodes.cluster.host(1, "sysctl -qw net.ipv6.conf.all.disable_ipv6=1")
        try await nodes.run { nodes in
            #expect(await eventually { nodes.fromOutside("tcp 198.18.0.1 8080 10") == "198.18.0.200" })
            #expect(await eventually { nodes.fromCaller("tcp fd00:1::15 80 10") == "fd00:1::a" })
            #expect(nodes.cluster.host(1, "ip -6 addr") == "")
            #expect(!nodes.cluster.host(1, "nft list tables ip6").contains("swarmd"))
            #expect(await nodes.cluster.networks[0].repair() == [])
            var desired: DesiredNetworking = nodes.desired(1)
            desired.publishedPorts[0].hostAddress6 = IPv6Address("::")
            let report: NetworkReport = await nodes.cluster.networks[0].apply(desired)
            #expect(report.ports[desired.publishedPorts[0].key]?.contains("IPv6 is disabled on this host") == true)
        }
    }
}
