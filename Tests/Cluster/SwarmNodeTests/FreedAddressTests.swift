import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct FreedAddressTests {
    private var node = NodeHarness()

    init() throws {
        node.start()
        var network = NetworkSpec(name: "proxy")
        network.ipamOptions = IPAM(configs: [IPAMConfig(subnet: "10.9.0.0/28")])
        try node.demand(.createNetwork(network))
    }

    private var held: Set<IPv4Address> {
        let services = node.store.services.sorted
        let tasks = services.flatMap { node.running($0.id) }.flatMap { $0.networksAttachments ?? [] }
        let virtualIPs = services.flatMap { $0.endpoint.virtualIPs ?? [] }
        return Set(tasks.compactMap { $0.addresses?.first?.address } + virtualIPs.compactMap { $0.addr?.address })
    }

    @Test(arguments: 1...4) mutating func `no address is used while another has been free longer`(seed: Int) throws {
        var generator = SeededGenerator(seed: UInt64(seed))
        var services = [try node.createService(NodeHarness.spec("kept", networks: ["proxy"]))]
        let first = try #require(IPv4Address("10.9.0.2"))
        var freedAt = Dictionary(uniqueKeysWithValues: (0..<13).map { (first.advanced(by: $0), 0) })
        for step in 1...40 {
            let before = held
            let chosen = try #require(services.randomElement(using: &generator))
            switch Int.random(in: 0..<4, using: &generator) {
            case 0 where services.count < 4:
                services.append(try node.createService(NodeHarness.spec("s\(step)", networks: ["proxy"])))
            case 1 where chosen != services[0]:
                try node.demand(.removeService(id: chosen))
                services.removeAll { $0 == chosen }
            case 2: node.restart(seed: UInt64(100 + step))
            default: try node.updateService(chosen) { $0.taskTemplate.forceUpdate = UInt64(step) }
            }
            node.advance(.seconds(10))
            let after = held
            try #require(after.count == services.count * 2)
            let oldest = try #require(freedAt.filter { !before.union(after).contains($0.key) }.values.min())
            for address in after.subtracting(before) { #expect(try #require(freedAt[address]) <= oldest) }
            for address in before.subtracting(after) { freedAt[address] = step }
        }
    }

    @Test mutating func `the automatic port of a removed service is not the next to be used`() throws {
        var numbers: [UInt32?] = []
        for name in ["a", "b"] {
            var spec = NodeHarness.spec(name)
            spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)])
            let id = try node.createService(spec)
            numbers.append(node.store.services[id]?.endpoint.ports?.first?.publishedPort)
            try node.demand(.removeService(id: id))
        }
        #expect(numbers == [30000, 30001])
    }

    @Test mutating func `a snapshot keeps the order, until the network is removed`() throws {
        let network = try #require(node.store.networks.named("proxy")).id
        try node.demand(.removeService(id: node.createService(NodeHarness.spec("web", networks: ["proxy"]))))
        node.advance(.seconds(10))
        #expect(node.store.freed.addresses(onNetwork: network).count == 2)
        let image = try Packed.decode(StoreImage.self, from: Packed.encode(node.store))
        #expect(image.store.freed == node.store.freed && image.unknownFields == UnknownFields())
        try node.demand(.removeNetwork(id: network))
        #expect(node.store.freed.addresses(onNetwork: network).isEmpty)
    }
}
