import Foundation
import LoadBalancer
import Overlay
import SwarmCore
import Testing

@testable import LinuxNetwork

/// Services' ports on some addresses, beside programs that hold the same port on others.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct AddressLimitTests {
    @Test(arguments: [PublishedPort.Mode.ingress, .host], ["198.18.0.11", "198.18.0.0/24"])
    func `port 53 on the node's address leaves the stub resolver its own`(mode: PublishedPort.Mode, open: String)
        async throws
    {
        try await DatapathTests().withNode { node, network in
            func serve(_ name: String, at host: String, port: Int = 53, in namespace: String) {
                for kind in ["TCP4-LISTEN", "UDP4-RECVFROM"] {
                    let server = "socat \(kind):\(port),bind=\(host),fork 'SYSTEM:read line; echo \(name)'"
                    // socat waits for a signal after each datagram, and this thread blocks signals.
                    node.keep(node.background("nsenter --net=\(namespace) env --default-signal \(server)"))
                }
            }
            func answers(at host: String, _ run: (String) -> String) -> [String] {
                ["TCP4", "UDP4"].map { run("sh -c 'echo x 2>/dev/null | socat - \($0):\(host):53 2>/dev/null'") }
            }
            func apply(_ open: String, port number: UInt16 = 53) async -> NetworkReport {
                var desired = DesiredNetworking.example()
                desired.publishedPorts = [TransportProtocol.tcp, .udp].map { transport in
                    var port = PublishedPort(
                        transport: transport, publishedPort: number, targetPort: 53, mode: mode,
                        backends: [address("10.0.0.21")])
                    port.policy.addresses = [IPSubnet(open)].compactMap { $0 }
                    return port
                }
                return await network.apply(desired)
            }
            serve("stub", at: "127.0.0.53", in: "/run/netns/\(node.name)h")
            #expect(await eventually { answers(at: "127.0.0.53", node.host) == ["stub", "stub"] })
            #expect(await apply(open) == NetworkReport())
            serve("task", at: "0.0.0.0", in: "\(node.directory)/netns/b1")
            #expect(await eventually { answers(at: "198.18.0.11", node.client) == ["task", "task"] })
            serve("late", at: "127.0.0.54", in: "/run/netns/\(node.name)h")
            #expect(await eventually { answers(at: "127.0.0.54", node.host) == ["late", "late"] })
            #expect(await eventually { answers(at: "127.0.0.53", node.host) == ["stub", "stub"] })
            #expect(answers(at: "127.0.0.1", node.host) == ["", ""])
            serve("other", at: "0.0.0.0", port: 54, in: "/run/netns/\(node.name)h")
            #expect(await eventually { node.host("ss -Hlntu sport = :54").split(separator: "\n").count == 2 })
            #expect(await apply("192.0.2.9", port: 54) == NetworkReport())
            #expect(await apply(open, port: 54).ports.count == 2)
            for taken in ["127.0.0.53", "0.0.0.0/0"] {
                #expect(await apply(taken).ports.count == 2)
                #expect(await eventually { answers(at: "127.0.0.53", node.host) == ["stub", "stub"] })
            }
        }
    }

    @Test(arguments: [false, true], ["fd00:198:18::1", "fd00:198:18::/127"])
    func `a port is open on its IPv6 address alone`(isOldKernel: Bool, open: String) async throws {
        try await IPv6Cluster(isDualStack: false, isOldKernel: isOldKernel).run { nodes in
            for node in [1, 2] {
                var desired: DesiredNetworking = nodes.desired(node)
                for index in desired.publishedPorts.indices {
                    desired.publishedPorts[index].policy.addresses = [IPSubnet(open)].compactMap { $0 }
                }
                #expect(await nodes.cluster.networks[node - 1].apply(desired) == NetworkReport())
            }
            #expect(await eventually { !nodes.fromOutside("tcp fd00:198:18::1 8080 10").hasSuffix("Error") })
            #expect(await eventually { !nodes.fromOutside("udp fd00:198:18::1 5353 10").hasSuffix("Error") })
            for closed in ["fd00:198:18::2", "198.18.0.1"] {
                #expect(nodes.fromOutside("tcp \(closed) 8080 10") == "ConnectionRefusedError")
            }
        }
    }
}
