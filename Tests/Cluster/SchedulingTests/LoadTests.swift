import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Scheduling

/// What tasks that are on their way out, or have failed, mean for those to come.
@Suite struct LoadTests {
    @Test func `what a task holds is free once it has ended, not when it is told to stop`() throws {
        var field = Field()
        try field.addNode("n1", generic: ["gpu=A"])
        field.addTasks(2, Field.spec(generic: ["gpu": 1]))
        (field.tasks[0].nodeID, field.tasks[0].status.state) = ("n1", .running)
        field.tasks[0].desiredState = .shutdown
        field.tasks[0].genericResources = [.init(named: .init(kind: "gpu", value: "A"))]
        #expect(field.schedule().map(\.status.err) == ["no suitable node (insufficient resources on 1 node)"])
        field.tasks[0].status.state = .shutdown
        #expect(field.schedule().map(\.nodeID) == ["n1"])
    }

    /// The first node has none of the service's tasks, the second has one.
    @Test(arguments: [(2, "n1"), (3, "n2")])
    func `a node on which a service keeps failing comes last`(failures: Int, chosen: String) throws {
        var field = Field()
        for id in ["n1", "n2"] { try field.addNode(id) }
        let spec = Field.spec()
        var service = Service(id: "web")
        service.spec.taskTemplate = spec
        field.services = [service]
        field.addTasks(failures + 2, spec)
        for index in 0..<failures {
            (field.tasks[index].nodeID, field.tasks[index].status.state) = ("n1", .failed)
            field.tasks[index].desiredState = .shutdown
        }
        (field.tasks[failures].nodeID, field.tasks[failures].status.state) = ("n2", .running)
        #expect(field.schedule().map(\.nodeID) == [chosen])
        // Of another template, they say nothing.
        field.services[0].spec.taskTemplate.containerSpec?.image = "busybox:2"
        #expect(field.schedule().map(\.nodeID) == ["n1"])
    }
}
