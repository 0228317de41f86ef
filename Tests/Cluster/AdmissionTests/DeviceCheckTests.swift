import Admission
import Store
import SwarmModel
import Testing

@Suite struct DeviceCheckTests {
    private var swarm = TestSwarm()

    private func refusals(reserving kind: String) -> [AdmissionRule] {
        let claim = GenericResource(discrete: DiscreteGenericResource(kind: kind, value: 1))
        return swarm.refusals {
            $0.taskTemplate.resources = ResourceRequirements(reservations: Resources(genericResources: [claim]))
        }
    }

    @Test(arguments: [AdmissionRule.cdiDevices, .devices])
    mutating func `a stack needs an exemption for CDI devices`(rule: AdmissionRule) throws {
        #expect(swarm.refusals { $0.setOption("container.cdi-devices", "gpu:1") } == [.cdiDevices])
        #expect(refusals(reserving: "example.com/gpu") == [.cdiDevices])
        try swarm.set(StackPolicy(allowed: [rule]))
        #expect(swarm.refusals { $0.setOption("container.cdi-devices", "gpu:1") } == [])
        #expect(refusals(reserving: "example.com/gpu") == [])
        #expect(swarm.refusals { $0.setOption("container.devices", "/dev/sda") }.isEmpty == (rule == .devices))
    }

    @Test mutating func `generic resources that are no devices need none`() throws {
        var node = Node(id: "licensed")
        node.description.resources.genericResources = try GenericResource.parse(["example.com/seat=3"])
        swarm.add(.node(node))
        #expect(refusals(reserving: "example.com/seat") == [] && refusals(reserving: "gpu") == [])
    }
}
