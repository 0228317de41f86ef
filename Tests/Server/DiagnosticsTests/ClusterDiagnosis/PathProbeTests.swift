import Reports
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

struct PathProbeTests {
    private let tunnel = ProbeAddresses.Tunnel(
        address: IPv4Address(0xc000_0202), port: 4789, vni: 4096, bridge: MACAddress(0x0244, IPv4Address(2)))

    private func differences(
        role: String = "manager", largestFrame: Int? = 1450, _ change: (inout ProbeResult) -> Void = { _ in }
    ) -> [Difference] {
        var result = ProbeResult()
        (result.reachesControlPort, result.reachesGossipOverUDP, result.reachesGossipOverTCP) = (true, true, true)
        result.overlayMTU = 1450
        change(&result)
        let target = ProbeAddresses(node: "b", host: "192.0.2.2", controlPort: 2377, gossipPort: 7946, tunnel: tunnel)
        let node = Node(id: "b", spec: NodeSpec(role: role), description: NodeDescription(hostname: "node2"))
        return result.observation(to: target, node, largestFrame: largestFrame).differences
    }

    @Test func `each blocked port is named`() {
        #expect(differences().isEmpty)
        let found = differences(largestFrame: nil) {
            ($0.reachesControlPort, $0.reachesGossipOverUDP, $0.reachesGossipOverTCP) = (false, false, false)
        }
        #expect(
            found.map(\.message) == [
                "control traffic does not reach node2 (192.0.2.2, 2377/tcp)",
                "gossip over UDP gets no reply from node2 (192.0.2.2, 7946/udp)",
                "gossip over TCP does not reach node2 (192.0.2.2, 7946/tcp)",
                "VXLAN traffic does not reach node2 (192.0.2.2, 4789/udp)",
            ])
    }

    @Test func `a worker's control port may be closed`() {
        #expect(differences(role: "worker") { $0.reachesControlPort = false }.isEmpty)
    }

    @Test func `a small MTU is reported with the size that works, and outlasts a round without frames`() throws {
        let small = try #require(differences(largestFrame: 1350).first)
        #expect(small.check == .mtu)
        #expect(small.message == "overlay packets of 1450 bytes do not reach node2; the largest that arrived had 1350")
        #expect(small.remedy.hasSuffix("to 1400 on every node"))
        #expect(small.id == differences(largestFrame: nil).first?.id)
    }

    @Test func `a frame has a VXLAN header, and the size that an MTU counts`() {
        let frame = ProbeFrame(token: .max - 7, sender: 300, size: 1450)
        let bytes = frame.datagram(to: tunnel)
        #expect(Array(bytes[..<14]) == [8, 0, 0, 0, 0, 0x10, 0, 0] + tunnel.bridge.bytes)
        #expect(bytes.count + 28 == 1500)
        #expect(ProbeFrame(payload: bytes[22...]) == frame)
        #expect(ProbeFrame(payload: bytes[22..<30]) == nil)
    }

    @Test(arguments: [1, 2, 5, 9])
    func `a small swarm probes all pairs`(count: Int) {
        let paths = NodePath.sample(of: (0..<count).map { "n\($0)" }, managers: ["n0"])
        #expect(Set(paths).count == count * (count - 1) && paths.allSatisfy { $0.source != $0.target })
    }

    @Test func `a large swarm probes a bounded sample that covers every node and all paths to managers`() {
        let nodes = (0..<500).map { "n\($0)" }
        let paths = NodePath.sample(of: nodes, managers: ["n0", "n1", "n2"])
        let (outgoing, incoming) = (
            Dictionary(grouping: paths, by: \.source), Dictionary(grouping: paths, by: \.target)
        )
        #expect(nodes.allSatisfy { (8...11).contains(outgoing[$0]?.count ?? 0) && incoming[$0]?.count ?? 0 >= 8 })
        #expect(incoming["n1"]?.count == 499)
    }
}
