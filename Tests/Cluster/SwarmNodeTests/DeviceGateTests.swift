import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct DeviceGateTests {
    @Test func `a task does not start while a stopping container has its device`() throws {
        var node = NodeHarness()
        node.start()
        var description = try #require(node.store.nodes["n1"]).description
        description.offer([OfferedDevice(kind: "example.com/gpu", name: "A", units: ["A"])])
        try node.demand(
            .joinSwarm(NodeJoin(nodeID: "n1", role: "worker", description: description, address: "198.18.0.11")))
        var spec = NodeHarness.spec("web")
        spec.labels = [[DeviceClaim].label: "gpu:1"]
        let id = try node.createService(spec)
        let old = try #require(node.running(id).first?.status.containerStatus?.containerID)
        #expect(node.requests[old]?.taskHost?.reservedDevices == ["example.com/gpu=A"])
        node.ignoresStopSignals = true
        spec.taskTemplate.forceUpdate = 1
        let version = try #require(node.store.services[id]).version.index
        try node.demand(.updateService(id: id, version: version, spec, .init()))
        node.advance(.seconds(180))
        #expect(node.tasks(id).contains { $0.status.err?.hasPrefix("waiting for device example.com/gpu=A") == true })
        node.exit(old, code: 137)
        node.advance(.seconds(5))
        #expect(node.running(id).map(\.spec.forceUpdate) == [1])
    }
}
