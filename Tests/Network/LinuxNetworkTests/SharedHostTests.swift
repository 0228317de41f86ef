import Foundation
import LoadBalancer
import Overlay
import SwarmCore
import Testing

@testable import LinuxNetwork

/// A node beside firewalls, Docker and an administrator, with real packets.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct SharedHostTests {
    private static let client = "198.18.0.200"

    /// Two servers behind port 8080, and a watcher that repairs.
    private func withNode(
        before setUp: String = "true", _ body: (TestNode, KernelNetwork) async throws -> Void
    ) async throws {
        let node = TestNode()
        defer { node.stop() }
        _ = node.host("sh -c 'sysctl -qw net.ipv4.ip_forward=0; \(setUp)'")
        let network = node.makeNetwork()
        try await network.start()
        #expect(await network.apply(.example()) == NetworkReport())
        let watcher = Task.detached { await NetworkWatcher.run(network) }
        defer { watcher.cancel() }
        for server in ["b1", "b2"] { try await node.serve(server, port: 80) }
        try await body(node, network)
        await network.shutdown(removeEverything: true)
    }

    /// The published port leads to both servers, and the virtual address and egress work.
    private func works(_ node: TestNode) -> Bool {
        let fetch = "curl -s -m 0.5 http://"
        let answers = Set((0..<2).map { _ in node.client("\(fetch)198.18.0.11:8080/cgi-bin/who") })
        return answers == ["b1 \(Self.client)", "b2 \(Self.client)"]
            && node.host("\(fetch)127.0.0.1:8080/cgi-bin/who").hasSuffix(" 10.0.0.254")
            && node.inside("c1", "\(fetch)10.0.1.5/cgi-bin/who").hasPrefix("b")
            && ["b1", "c1"].allSatisfy { pings(node.inside($0, "busybox ping -c1 -W1 \(Self.client)")) }
    }

    private func pings(_ output: String) -> Bool { output.contains("1 packets received") }

    @Test(arguments: ["iptables-nft", "iptables-legacy"])
    func `traffic passes a FORWARD policy of DROP, also after a reload`(program: String) async throws {
        try await withNode(before: "\(program) -P FORWARD DROP") { node, network in
            #expect(works(node))
            let listing = """
                -P FORWARD DROP
                -A FORWARD -j DOCKER-USER
                -A FORWARD -i swm-+ -m comment --comment swarmd -j ACCEPT
                -A FORWARD -o swm-+ -m comment --comment swarmd -j ACCEPT
                """
            func rules() -> String {
                node.host("\(program) -w -S FORWARD").split(separator: "\n").filter { $0.hasPrefix("-") }
                    .joined(separator: "\n").replacingOccurrences(of: "\"", with: "")
            }
            #expect(rules() == listing)
            _ = node.host("sh -c '\(program)-save | \(program)-restore -w'")
            #expect(await network.repair() == [])
            _ = node.host("\(program) -w -F FORWARD")
            #expect(await eventually { works(node) })
            #expect(await eventually { rules() == listing })
            _ = await network.apply(DesiredNetworking())
            #expect(rules() == "-P FORWARD DROP\n-A FORWARD -j DOCKER-USER")
        }
    }

    @Test func `traffic passes a chain that ends with a reject, and a block list still applies`() async throws {
        try await withNode { node, _ in
            let chain = "chain f { type filter hook forward priority 10; policy accept;"
            #expect(node.host("nft 'table inet wall { \(chain) reject with icmpx admin-prohibited; }; }'") == "")
            #expect(await eventually { works(node) })
            #expect(node.host("nft 'table inet banned { \(chain) ip saddr \(Self.client) drop; }; }'") == "")
            #expect(!works(node))
            #expect(!node.host("nft list table inet banned").contains("swarmd"))
        }
    }

    @Test func `the node does not route between its LANs unless the administrator switches that on`() async throws {
        try await withNode { node, _ in
            let other = "\(node.name)p"
            defer { shell("ip netns del \(other)") }
            shell(
                """
                ip netns add \(other); ip -n \(node.name)h link add lan1 type veth peer name lan1 netns \(other)
                ip -n \(node.name)h addr add 198.19.0.1/24 dev lan1; ip -n \(node.name)h link set lan1 up
                ip -n \(other) addr add 198.19.0.2/24 dev lan1; ip -n \(other) link set lan1 up
                ip -n \(other) route add default via 198.19.0.1; ip -n \(node.name)x route add default via 198.18.0.11
                """)
            let fetch = "nsenter --net=/run/netns/\(other) curl -s -m 0.5 http://198.19.0.1:8080/cgi-bin/who"
            #expect(await eventually { shell(fetch).hasSuffix(" 198.19.0.2") })
            #expect(!pings(node.client("busybox ping -c1 -W1 198.19.0.2")))
            #expect(node.host("sysctl -n net.ipv4.ip_forward") == "0")
            _ = node.host("sysctl -qw net.ipv4.ip_forward=1")
            #expect(await eventually { pings(node.client("busybox ping -c1 -W1 198.19.0.2")) })
            _ = node.host("sysctl -qw net.ipv4.ip_forward=0")
            #expect(await eventually { works(node) })
            #expect(!pings(node.client("busybox ping -c1 -W1 198.19.0.2")))
        }
    }

    @Test(arguments: ["0", "1"])
    func `forwarding on a link is left as it was found`(value: String) async throws {
        try await withNode(before: "sysctl -qw net.ipv4.conf.lan0.forwarding=\(value)") { node, network in
            #expect(await network.repair() == [])
            #expect(node.host("nft list chain inet swarmd forward").contains("lan0") == (value == "0"))
            _ = await network.apply(DesiredNetworking())
            #expect(node.host("sysctl -n net.ipv4.conf.lan0.forwarding") == value)
        }
    }

    @Test func `flushed rules, deleted links and reset settings are repaired without a periodic check`() async throws {
        try await withNode { node, _ in
            let (host, networks) = ("/run/netns/\(node.name)h", "\(node.directory)/networks")
            for (namespace, damage) in [
                (host, "nft flush ruleset"), (host, "nft flush chain inet swarmd publish"),
                (host, "nft flush map inet swarmd ports"), (host, "ip link del swm-u1"),
                (host, "ip link set swm-u0 down"), (host, "ip addr flush dev swm-u1"),
                (host, "sysctl -qw net.ipv4.conf.lan0.forwarding=0"),
                (host, "sysctl -qw net.ipv4.conf.swm-u1.route_localnet=0"),
                ("\(networks)/ingress", "nft flush ruleset"), ("\(networks)/ingress", "ip link del br0"),
                ("\(networks)/ingress", "sysctl -qw net.ipv4.ip_forward=0"),
                ("\(networks)/app", "ip link set br0 down"), ("\(networks)/app", "ip route del default"),
                ("\(node.directory)/netns/b1", "ip link del eth0"),
            ] {
                #expect(shell("nsenter --net=\(namespace) \(damage)") == "", "\(damage)")
                #expect(await eventually { works(node) }, "\(damage)")
            }
        }
    }

    @Test func `a bridge network gives its subnet up to a link that comes later, and keeps working`() async throws {
        try await withNode { node, _ in
            #expect(node.host("ip route show 10.0.1.0/24").contains("swm-"))
            let bridge = "ip link add docker0 type bridge; ip addr add 10.0.1.1/24 dev docker0; ip link set docker0 up"
            #expect(node.host("sh -c '\(bridge)'") == "")
            #expect(await eventually { !node.host("ip route show 10.0.1.0/24").contains("swm-") })
            #expect(node.host("ip route show 10.0.1.0/24").contains("docker0"))
            #expect(works(node))
        }
    }

    @Test func `one port number on two addresses leads to two containers`() async throws {
        try await withNode { node, network in
            var desired = DesiredNetworking.example()
            for (host, backend) in [("127.0.0.1", "10.0.0.21"), ("198.18.0.11", "10.0.0.22")] {
                var port = PublishedPort(
                    transport: .tcp, publishedPort: 81, targetPort: 80, mode: .host, backends: [address(backend)])
                port.hostAddress = address(host)
                desired.publishedPorts.append(port)
            }
            #expect(await network.apply(desired) == NetworkReport())
            #expect(node.host("curl -s -m 3 http://127.0.0.1:81/cgi-bin/who").hasPrefix("b1 "))
            #expect(node.client("curl -s -m 3 http://198.18.0.11:81/cgi-bin/who") == "b2 \(Self.client)")
            #expect(node.host("curl -s -m 3 http://127.0.0.2:81/cgi-bin/who") == "")
        }
    }

    @Test func `a new UDP port receives from a sender that started before it`() async throws {
        try await withNode { node, network in
            let log = "\(node.directory)/received"
            let receiver = "socat -u UDP4-RECV:514 OPEN:\(log),creat,append"
            node.keep(node.background("nsenter --net=\(node.directory)/netns/b1 \(receiver)"))
            func send() { _ = node.client("sh -c 'echo x | socat -u - UDP4-SENDTO:198.18.0.11:514,sourceport=5000'") }
            send()
            var desired = DesiredNetworking.example()
            desired.publishedPorts.append(
                PublishedPort(
                    transport: .udp, publishedPort: 514, targetPort: 514, mode: .ingress,
                    backends: [address("10.0.0.21")]))
            #expect(await network.apply(desired) == NetworkReport())
            #expect(
                await eventually {
                    send()
                    return shell("cat \(log)").hasPrefix("x")
                })
        }
    }

    @Test func `10,000 ports and then new networks are applied, far beyond descriptor 1,023`() async throws {
        var limit = rlimit()
        getrlimit(Int32(RLIMIT_NOFILE.rawValue), &limit)
        limit.rlim_max = max(limit.rlim_max, 16_384)
        limit.rlim_cur = limit.rlim_max
        setrlimit(Int32(RLIMIT_NOFILE.rawValue), &limit)
        try await withNode { node, network in
            var desired = DesiredNetworking.example()
            desired.publishedPorts += (10_000..<20_000).map {
                PublishedPort(
                    transport: .tcp, publishedPort: $0, targetPort: $0 == 19_999 ? 80 : $0, mode: .ingress,
                    backends: [address("10.0.0.21")])
            }
            #expect(await network.apply(desired) == NetworkReport())
            for number in 2..<12 {
                desired.networks["n\(number)"] = DesiredNetworking.network("n\(number)", "10.0.\(number).0/24")
            }
            #expect(await network.apply(desired) == NetworkReport())
            #expect(node.client("curl -s -m 3 http://198.18.0.11:19999/cgi-bin/who") == "b1 \(Self.client)")
            #expect(node.client("curl -s -m 3 http://198.18.0.11:19998/cgi-bin/who") == "")
            #expect(works(node))
        }
    }
}
