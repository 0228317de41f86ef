import Overlay
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// What passes from one task to the next, and when.
@Suite struct HandoverTests {
    private func hosted(_ published: UInt32?, replicas: UInt64 = 1) throws -> (node: NodeHarness, service: ObjectID) {
        var node = NodeHarness()
        node.start()
        var spec = NodeHarness.spec("web", replicas: replicas)
        spec.endpointSpec = EndpointSpec(
            ports: [PortConfig(proto: "tcp", targetPort: 80, publishedPort: published, publishMode: "host")])
        let id = try node.createService(spec)
        return (node, id)
    }

    @Test func `an update hands a host-mode port from the old task to the new one`() throws {
        let made = try hosted(8088)
        let id = made.service
        var node = made.node
        let service = try #require(node.store.services[id])
        var spec = service.spec
        spec.taskTemplate.forceUpdate = 1
        try node.demand(.updateService(id: id, version: service.version.index, spec, .init()))
        node.advance(.seconds(30))
        #expect(node.store.services[id]?.updateStatus?.state == "completed")
        #expect(node.tasks(id).allSatisfy { $0.status.state != .rejected })
        #expect(node.networking.publishedPorts.map(\.publishedPort) == [8088])
        #expect(node.networking.publishedPorts.first?.backends.count == 1)
    }

    @Test func `each task has a host-mode port of its own when none is named, and keeps it over a restart`() throws {
        let made = try hosted(nil, replicas: 3)
        var node = made.node
        let opened = node.networking.publishedPorts
        #expect(Set(opened.map(\.publishedPort)).count == 3)
        #expect(opened.allSatisfy { $0.targetPort == 80 && $0.backends.count == 1 })
        let told = node.running(made.service).compactMap { $0.status.portStatus.ports?.first?.publishedPort }
        #expect(Set(told) == Set(opened.map { UInt32($0.publishedPort) }))
        node.restart()
        node.advance(.seconds(5))
        #expect(node.networking.publishedPorts == opened)
    }

    @Test func `a task of which no other node knows is told to stop at once`() throws {
        var node = NodeHarness()
        node.start()
        try node.demand(.createNetwork(NetworkSpec(name: "front")))
        let joined = try node.createService(NodeHarness.spec("web", networks: ["front"]))
        try node.demand(.removeService(id: joined))
        #expect(node.containers.isEmpty)
        let alone = try node.createService(NodeHarness.spec("alone"))
        node.send(.agent(.peers(["n2": IPv4Address(0xC612_0002)])))
        try node.demand(.removeService(id: alone))
        #expect(node.containers.isEmpty)
    }
}
