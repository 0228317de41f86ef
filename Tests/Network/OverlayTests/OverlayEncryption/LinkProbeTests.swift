import Overlay
import SwarmCore
import Testing

@Suite struct LinkProbeTests {
    private let joiner = IPv4Address(1)
    private let manager = IPv4Address(2)

    private func ports(of datagram: LinkProbe.Datagram) -> [UInt16] {
        [0, 2].map { UInt16(datagram.bytes[$0]) << 8 | UInt16(datagram.bytes[$0 + 1]) }
    }

    /// Returns the joiner's closed ports. `passes` gets the sender, and the source and destination port.
    private func run(nonce: UInt64 = 7, passes: (IPv4Address, [UInt16]) -> Bool) -> [UInt16] {
        var one = LinkProbe(wireGuardAt: manager, port: 8000, ownPort: 7947, nonce: 7)
        var other = LinkProbe(wireGuardAt: joiner, port: 7947, ownPort: 8000, nonce: nonce)
        for _ in 0..<6 {
            for sent in one.send() where passes(joiner, ports(of: sent)) {
                other.receive(.init(address: joiner, bytes: sent.bytes))
            }
            for sent in other.send() where passes(manager, ports(of: sent)) {
                one.receive(.init(address: manager, bytes: sent.bytes))
            }
        }
        if one.closedPorts.isEmpty { #expect(one.send().isEmpty && other.send().isEmpty, "both fall silent") }
        return one.closedPorts
    }

    @Test func `a port is open only if datagrams pass in both directions`() {
        #expect(run { _, _ in true } == [])
        #expect(run { _, ports in ports[1] != 8001 } == [8001])
        #expect(run { _, ports in ports[1] != 7947 } == [8000])
        #expect(run(nonce: 8) { _, _ in true } == [8000, 8001])
    }

    @Test func `firewalls that admit only replies let WireGuard pass`() {
        var sent: Set<[UInt16]> = []
        #expect(
            run { _, ports in sent.insert(ports).memberAfterInsert == ports && sent.contains(ports.reversed()) } == [])
    }

    @Test func `only WireGuard answers where a datagram came from`() {
        let stranger = IPv4Address(9)
        var (sender, receiver) = (
            LinkProbe(wireGuardAt: manager, port: 7947, ownPort: 100, nonce: 7),
            LinkProbe(wireGuardAt: joiner, port: 7947, ownPort: 7947, nonce: 7)
        )
        var vxlan = LinkProbe(vxlanAt: joiner, port: 4789, nonce: 7)
        for sent in sender.send() {
            receiver.receive(.init(address: stranger, bytes: sent.bytes))
            vxlan.receive(.init(address: stranger, bytes: sent.bytes))
        }
        #expect(receiver.send().map { "\($0.address):\(ports(of: $0)[1])" } == ["0.0.0.9:100", "0.0.0.9:101"])
        #expect(vxlan.send().map(\.address) == [joiner])
    }
}
