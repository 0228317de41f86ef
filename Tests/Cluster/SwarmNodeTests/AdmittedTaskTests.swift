import Admission
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// The part of admission that nodes enforce.
@Suite struct AdmittedTaskTests {
    private var node = NodeHarness()

    init() { node.start() }

    private mutating func containerRequest(under policy: StackPolicy) throws -> ContainerRequest {
        try node.demand(.resource(.create(try CustomResourceSpec(name: "shop", policy))))
        var spec = NodeHarness.spec("shop_web")
        spec.labels = [StackLabel.namespace: "shop"]
        spec.taskTemplate.containerSpec?.user = "1000"
        spec.taskTemplate.containerSpec?.capabilityDrop = ["ALL"]
        let id = try node.createService(spec)
        node.advance(.seconds(1))
        #expect(node.store.services[id]?.spec.taskTemplate.containerSpec?.privileges == nil)
        return try #require(node.requests.values.first)
    }

    @Test mutating func `a restricted task gets the rule for volumes and no new privileges`() throws {
        let request = try containerRequest(under: StackPolicy(level: .restricted, shared: ["volume:shop_nfs"]))
        #expect(request.volumeRule == VolumeRule(stack: "shop", shared: ["shop_nfs"]))
        #expect(request.spec.privileges?.noNewPrivileges == true)
    }

    @Test mutating func `a level that only warns leaves tasks alone`() throws {
        let request = try containerRequest(under: StackPolicy(level: .restricted, mode: .warn))
        #expect(request.volumeRule == nil && request.spec.privileges == nil)
    }
}
