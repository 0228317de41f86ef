import Overlay
import SwarmCore
import Testing

@Suite struct EncryptionSwitchTests {
    /// Only `c` has a public address.
    private let addresses = [
        "a": IPv4Address(0x0A00_0001), "b": IPv4Address(0x0A00_0002), "c": IPv4Address(0xCB00_7103),
    ]

    private func step(
        after current: LinkEncryption, _ nodes: [String: (LinkEncryption, Set<String>?)]
    ) -> LinkEncryption? {
        let reports = nodes.mapValues { step, peers in
            var report = KeyReport(node: NodeKeys(address: IPv4Address(1)))
            (report.publicLinks, report.connectedPeers) = (step, peers)
            return report
        }
        return EncryptionSwitch(addresses: addresses).step(after: current, reports: reports)
    }

    @Test func `sending waits for both ends of every public link, and for no private one`() {
        let ready: [String: (LinkEncryption, Set<String>?)] = [
            "a": (.offered, ["c"]), "b": (.offered, ["c"]), "c": (.offered, ["a", "b"]),
        ]
        #expect(step(after: .offered, ready) == .preferred)
        for node in ready.keys {
            #expect(step(after: .offered, ready.filter { $0.key != node }) == nil)
            #expect(step(after: .offered, ready.merging([node: (.offered, [])]) { $1 }) == nil)
        }
    }

    @Test func `clear packets are accepted until every node sends encrypted ones`() {
        let sending = addresses.mapValues { _ in (LinkEncryption.preferred, Set<String>?.none) }
        #expect(step(after: .preferred, sending) == .required)
        #expect(step(after: .preferred, sending.merging(["b": (.offered, ["c"])]) { $1 }) == nil)
        #expect(step(after: .preferred, sending.filter { $0.key != "b" }) == nil)
    }

    @Test func `a private swarm and a single node have nothing to wait for`() {
        for nodes in [["a", "b"], ["c"]] {
            let rule = EncryptionSwitch(addresses: addresses.filter { nodes.contains($0.key) })
            #expect(!rule.hasPublicLink && rule.step(after: .offered, reports: [:]) == .required)
        }
    }

    @Test func `only a public peer sends to a private node's public address`() {
        var node = NodeKeys(address: IPv4Address(0x0A00_0001))
        node.publicAddress = IPv4Address(0xCB00_7101)
        #expect(node.endpoint(for: IPv4Address(0xCB00_7103)) == node.publicAddress)
        #expect(node.endpoint(for: IPv4Address(0x0A00_0002)) == node.address)
    }
}
