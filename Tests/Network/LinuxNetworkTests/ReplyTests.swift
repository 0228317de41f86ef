import Foundation
import Overlay
import SwarmCore
import Testing

@testable import LinuxNetwork

/// Published ports of a container whose own routes lead into a tunnel. Nothing reads from the tunnel.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(3))) struct ReplyTests {
    /// What each client adds for IP version `$v`, whose halves of the address space are `$low` and `$high`.
    private static let clients: [String: String] = [
        "wg-quick": """
        ip $v route add default dev tun0 table 51820; ip $v rule add not fwmark 51820 table 51820
        ip $v rule add table main suppress_prefixlength 0
        """,
        "OpenVPN": "ip $v route add $low dev tun0; ip $v route add $high dev tun0",
        "gluetun": "ip $v route add default dev tun0 table 51820; ip $v rule add not fwmark 51820 table 51820 pref 101",
        "Tailscale": """
        ip $v route add default dev tun0 table 52; ip $v rule add fwmark 0x80000/0xff0000 table main pref 5210
        ip $v rule add table 52 pref 5270
        """,
    ]

    private func connect(_ client: String, _ nodes: IPv6Cluster) {
        let script: String = """
            ip tuntap add tun0 mode tun; sysctl -qw net.ipv6.conf.tun0.disable_ipv6=0; ip link set tun0 up
            ip addr add 10.9.0.2/32 dev tun0; ip addr add fd09::2/128 dev tun0 nodad
            add() { v=$1 low=$2 high=$3; \(Self.clients[client] ?? "false"); }
            add -4 0.0.0.0/1 128.0.0.0/1; add -6 ::/1 8000::/1
            """
        #expect(nodes.cluster.inside(IPv6Cluster.server, "sh -ec '\(script)'") == "")
    }

    private func apply(_ nodes: IPv6Cluster, hasOwnRouting: Bool = true) async {
        var desired: DesiredNetworking = nodes.desired(2)
        desired.sandboxes["server"]?.ownRouting = hasOwnRouting ? OwnRouting(targetPorts: [80]) : nil
        #expect(await nodes.cluster.networks[1].apply(desired) == NetworkReport())
    }

    private func expectAnswers(_ nodes: IPv6Cluster) async {
        for (node, client) in [("198.18.0.1", TestCluster.clientAddress), ("fd00:198:18::2", IPv6Cluster.client)] {
            #expect(nodes.fromOutside("tcp \(node) 8080 300000") == client)
            #expect(await eventually { nodes.fromOutside("udp \(node) 5353 100") == client })
        }
        #expect(nodes.fromHost(2, "tcp 127.0.0.1 8080 10").hasPrefix("10.0.0."))
    }

    @Test(arguments: ["wg-quick", "OpenVPN", "gluetun", "Tailscale"])
    func `replies return to their clients, and all else stays in the tunnel`(client: String) async throws {
        try await IPv6Cluster(isDualStack: true, isOldKernel: false).run { nodes in
            // Outside the tunnel, the connection is refused.
            let call: String = "curl -s -m 0.5 --interface 10.0.0.21 -w '%{exitcode}' http://198.18.0.200:9"
            await apply(nodes)
            #expect(await eventually { nodes.cluster.inside(IPv6Cluster.server, call) == "7" })
            connect(client, nodes)
            await expectAnswers(nodes)
            #expect(nodes.cluster.inside(IPv6Cluster.server, call) == "28")
            let route: String = "ip route get 198.18.0.200 from 10.0.0.21 ipproto udp sport 53"
            #expect(nodes.cluster.inside(IPv6Cluster.server, route).contains("dev tun0"))
            #expect(await nodes.cluster.networks[1].repair() == [])
        }
    }

    @Test func `a container of an earlier release gets the table, which is restored and removed`() async throws {
        try await IPv6Cluster(isDualStack: true, isOldKernel: false).run { nodes in
            func inside(_ command: String) -> String { nodes.cluster.inside(IPv6Cluster.server, command) }
            connect("wg-quick", nodes)
            try await nodes.cluster.restart(2)
            await apply(nodes)
            await expectAnswers(nodes)
            #expect(nodes.fromCaller("tcp 10.0.1.5 80 10") == "10.0.1.10")
            _ = inside("nft flush ruleset")
            #expect(await nodes.cluster.networks[1].repair().count == 1)
            await expectAnswers(nodes)
            await apply(nodes, hasOwnRouting: false)
            #expect(inside("nft list tables") == "" && !inside("ip rule").contains("sport"))
            #expect(await nodes.cluster.networks[1].repair() == [])
        }
    }
}
