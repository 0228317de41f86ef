import Dispatching
import Overlay
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// State that is updated task by task must equal the state that is derived from scratch.
@Suite struct IncrementalWorkTests {
    @Test func `after scaling and failures a restarted node derives the same networking`() throws {
        var node = NodeHarness()
        node.start()
        try node.demand(.createNetwork(NetworkSpec(name: "front")))
        let web = try node.createService(NodeHarness.spec("web", replicas: 4, networks: ["front"]))
        _ = try node.createService(NodeHarness.spec("plain", replicas: 2))
        for replicas: UInt64 in [12, 3, 7] {
            var service = try #require(node.store.services[web])
            service.spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: replicas))
            try node.demand(
                .updateService(id: web, version: service.version.index, service.spec, ServiceUpdateOptions()))
            node.exit(try #require(node.running(web).first?.status.containerStatus?.containerID), code: 1)
            node.advance(.seconds(10))
            #expect(node.running(web).count == Int(replicas))
            #expect(node.machine.session.assignment == Assignment(of: node.store, node: "n1"))
            var restarted = node
            restarted.restartAlone()
            #expect(restarted.networking == node.networking)
            #expect(restarted.names == node.names)
        }
    }

    @Test func `local addresses wrap around when the highest one is in use`() throws {
        var facts = NodeHarness.facts
        // Tasks have the addresses 2 to 6.
        facts.localSubnet = try #require(IPv4Subnet("172.17.0.0/28"))
        var node = NodeHarness(facts: facts)
        node.start()
        let service = try node.createService(NodeHarness.spec("plain", replicas: 5))
        let lowest = try #require(node.networking.sandboxes.values.first { $0.interfaces[0].address.octets.3 == 2 })
        node.exit(lowest.id, code: 1)
        node.advance(.seconds(10))
        #expect(node.running(service).count == 5)
        #expect(node.networking.sandboxes.values.map { $0.interfaces[0].address.octets.3 }.sorted() == [2, 3, 4, 5, 6])
    }
}
