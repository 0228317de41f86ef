import Foundation
import LoadBalancer
import Overlay
import SwarmCore
import Testing

@testable import LinuxNetwork

/// Two nodes with IPv6 on their LAN. The task `server` runs on node 2 and the task `caller` on node 1.
final class IPv6Cluster {
    static let client: String = "fd00:198:18::200"
    static let server = TestCluster.Workload(id: "server", node: 2, number: 21)
    static let caller = TestCluster.Workload(id: "caller", node: 1, number: 10, isServing: false)

    /// `serve ADDRESS` answers on 80/tcp and 53/udp with its client's address and what it received. `tcp` and `udp`
    /// send so many random bytes and print that address, or the error. `advertise` announces a default router.
    private static let program: String = """
        import os, socket, sys, threading
        mode, host = sys.argv[1:3]
        family = socket.AF_INET6 if ":" in host else socket.AF_INET
        def read(s): return b"".join(iter(lambda: s.recv(65536), b""))
        def label(peer): return peer[0].removeprefix("::ffff:").encode() + b" "
        def answer(s, peer):
            with s: s.sendall(label(peer) + read(s))
        def datagrams(s):
            while True:
                data, peer = s.recvfrom(65536)
                s.sendto(label(peer) + data, peer)
        if mode == "serve":
            udp, tcp = socket.socket(family, socket.SOCK_DGRAM), socket.socket(family)
            udp.bind((host, 53)); tcp.bind((host, 80)); tcp.listen()
            threading.Thread(target=datagrams, args=(udp,)).start()
            while True: threading.Thread(target=answer, args=tcp.accept()).start()
        elif mode == "advertise":
            link = socket.if_nametoindex("lan0")
            s = socket.socket(family, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
            s.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
            s.bind((host, 0, 0, link))
            s.sendto(bytes([134, 0, 0, 0, 64, 0, 7, 8]) + bytes(8), ("ff02::1", 0, 0, link))
        else:
            data = os.urandom(int(sys.argv[4]))
            s = socket.socket(family, socket.SOCK_STREAM if mode == "tcp" else socket.SOCK_DGRAM)
            s.settimeout(10 if mode == "tcp" else 1)
            if len(sys.argv) > 5: s.bind(("", int(sys.argv[5])))
            try:
                s.connect((host, int(sys.argv[3]))); s.sendall(data)
                if mode == "tcp": s.shutdown(socket.SHUT_WR)
                seen, _, echo = (read(s) if mode == "tcp" else s.recv(65536)).partition(b" ")
                print(seen.decode() if echo == data else "corrupt")
            except OSError as error: print(type(error).__name__)
        """

    let cluster: TestCluster
    var isDualStack: Bool
    var tasks: [TestCluster.Workload] = [IPv6Cluster.server, IPv6Cluster.caller]

    /// With `isOldKernel`, the nodes cannot forward IPv6 for single links.
    init(isDualStack: Bool, isOldKernel: Bool) {
        cluster = TestCluster(nodes: 2, usesIPv6LinkForwarding: !isOldKernel)
        self.isDualStack = isDualStack
        shell("cat > \(cluster.directory)/peer.py <<'END'\n\(Self.program)\nEND")
        for (suffix, number) in [("n1", 1), ("n2", 2), ("x", 200)] {
            for address in ["fd00:198:18::\(number)", "fe80::\(number)"] {
                shell("ip -n \(cluster.name)\(suffix) addr add \(address)/64 dev lan0 nodad")
            }
        }
        guard !isOldKernel, !Self.hasLinkForwarding else { return }
        for node in [1, 2] { _ = cluster.host(node, "sysctl -qw net.ipv6.conf.all.forwarding=1") }
    }

    static var hasLinkForwarding: Bool { Sysctl.exists("net/ipv6/conf/all/force_forwarding") }

    func desired(_ node: Int) -> DesiredNetworking {
        var desired: DesiredNetworking = cluster.desired(node, tasks)
        guard isDualStack, let ipv6 = IPv6Subnet("fd00:1::/64") else { return desired }
        for (id, network) in desired.networks {
            desired.networks[id]?.ipv6 =
                network.isIngress ? IPv6Mapping(ingress: network.subnet) : IPv6Mapping(ipv4: network.subnet, ipv6: ipv6)
        }
        for index in desired.publishedPorts.indices { desired.publishedPorts[index].isDualStack = true }
        return desired
    }

    func apply() async {
        for node in [1, 2] { #expect(await cluster.networks[node - 1].apply(desired(node)) == NetworkReport()) }
    }

    /// Starts the nodes and the server, runs `body`, and removes everything.
    func run(_ body: (IPv6Cluster) async throws -> Void) async throws {
        do {
            for network in cluster.networks { try await network.start() }
            await apply()
            await serve(Self.server)
            try await body(self)
        } catch { Issue.record(error) }
        await cluster.stop()
    }

    func serve(_ task: TestCluster.Workload) async {
        cluster.background("nsenter --net=\(cluster.path(task)) \(peer("serve " + (isDualStack ? "::" : "0.0.0.0")))")
        #expect(await eventually { cluster.inside(task, "ss -ltn").contains(":80 ") })
    }

    func peer(_ arguments: String) -> String { "/usr/bin/python3 -S \(cluster.directory)/peer.py \(arguments)" }
    func fromOutside(_ arguments: String) -> String { cluster.client(peer(arguments)) }
    func fromHost(_ node: Int, _ arguments: String) -> String { cluster.host(node, peer(arguments)) }
    func fromCaller(_ arguments: String) -> String { cluster.inside(Self.caller, peer(arguments)) }

    func setting(_ node: Int, _ name: String) -> String { cluster.host(node, "sysctl -n net.ipv6.conf.\(name)") }
}
