import SwarmCore
import Testing

@testable import Overlay

@Suite struct EndedTasksTests {
    private var ended = EndedTasks()
    private var current = DesiredNetworking()

    private static func address(_ number: UInt32) -> IPv4Address { IPv4Address(10 << 24 | number) }

    /// `remote` has the node of each task, by the last bytes of their addresses.
    private mutating func apply(local: [UInt32] = [], remote: [UInt32: UInt32] = [:]) {
        var next = DesiredNetworking()
        next.networks["net"] = DesiredNetwork(
            id: "net", name: "net", subnet: IPv4Subnet(Self.address(0), prefixLength: 24), gateway: Self.address(1),
            mtu: 1500, vni: 4097, isInternal: false, isIngress: false, nodeAddress: nil, services: [])
        for (task, node) in remote { next.networks["net"]?.remotes[Self.address(task)] = IPv4Address(node) }
        for address in local.map(Self.address) {
            let interface = DesiredInterface(
                networkID: "net", address: address, prefixLength: 24, mac: MACAddress(derivedFrom: address))
            next.sandboxes["\(address)"] = DesiredSandbox(
                id: "\(address)", interfaces: [interface], defaultNetwork: nil)
        }
        ended.update(from: current, to: next)
        current = next
    }

    @Test mutating func `local and remote tasks that end are kept until their flows are deleted`() {
        apply(local: [2, 3], remote: [4: 1, 5: 1])
        #expect(ended.addresses.isEmpty)
        apply(local: [2], remote: [4: 1, 5: 1])
        apply(local: [2], remote: [4: 1])
        #expect(ended.addresses == ["net": [Self.address(3), Self.address(5)]])
        ended.remove([Self.address(3)], on: "net")
        #expect(ended.addresses == ["net": [Self.address(5)]])
        ended.remove([Self.address(5)], on: "net")
        #expect(ended.addresses.isEmpty)
    }

    @Test mutating func `an address that is in use again keeps its flows`() {
        apply(local: [2], remote: [3: 1, 4: 1])
        apply(remote: [4: 2])
        #expect(ended.addresses == ["net": [Self.address(2), Self.address(3)]])
        apply(local: [3], remote: [2: 1, 4: 2])
        #expect(ended.addresses.isEmpty)
    }

    @Test mutating func `a network that leaves the node needs no sweep`() {
        apply(local: [2, 3])
        apply(local: [2])
        ended.update(from: current, to: DesiredNetworking())
        #expect(ended.addresses.isEmpty)
    }
}
