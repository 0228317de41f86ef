import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct NodePressureTests {
    @Test(arguments: NodePressure.allCases)
    func `a node under pressure keeps its tasks, and gets only those that no other node takes`(kind: NodePressure)
        throws
    {
        var swarm = PlacementSwarm(nodes: 2)
        try swarm.create("old", 2)
        try swarm.changeNode("n1") { $0.description[kind] = "low" }
        try swarm.create("new", 5, cpus: 1)
        #expect(swarm.counts("old") == [1, 1] && swarm.counts("new") == [1, 4])
    }

    @Test(arguments: ["stop-first", "start-first"], [true, false])
    func `an update passes by full nodes, and fails only if all are full`(order: String, hasRoom: Bool) throws {
        var swarm = PlacementSwarm(nodes: 8)
        try swarm.create("web", 1) {
            $0.updateConfig = $0.update
            $0.updateConfig?.order = order
        }
        swarm.fullNodes = Set((1...(hasRoom ? 7 : 8)).map { "n\($0)" })
        try swarm.update("web") { $0.taskTemplate.containerSpec?.image = "v2" }
        swarm.advance(60)
        #expect(try swarm.service("web").updateStatus?.state == (hasRoom ? "completed" : "paused"))
        #expect(swarm.nodes("web") == [hasRoom ? "n8" : "n1"])
        swarm.advance(1000)
        #expect(swarm.store.tasks.count <= 5)
    }

    @Test func `a task that never restarts still leaves a zone whose node is full`() throws {
        var swarm = PlacementSwarm(nodes: 0)
        for zone in ["a", "b"] { swarm.addNode(labels: ["zone": zone]) }
        swarm.fullNodes = ["n1"]
        try swarm.create("web", 2) {
            $0.taskTemplate.restartPolicy = RestartPolicy(condition: "none")
            $0.taskTemplate.placement = Placement(preferences: [
                .init(spread: .init(spreadDescriptor: "node.labels.zone"))
            ])
        }
        #expect(swarm.counts("web") == [0, 2])
    }
}
