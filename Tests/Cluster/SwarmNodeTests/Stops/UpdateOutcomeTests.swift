import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

struct UpdateOutcomeTests {
    private var swarm = PlacementSwarm(nodes: 3)

    private mutating func create(_ replicas: UInt64) throws {
        try swarm.create("web", replicas) {
            $0.taskTemplate.restartPolicy = RestartPolicy(condition: "on-failure")
            $0.taskTemplate.placement = Placement(maxReplicas: 1)
            $0.updateConfig = UpdateConfig(parallelism: 1, failureAction: "rollback")
        }
    }

    private mutating func update() throws { try swarm.update("web") { $0.taskTemplate.containerSpec?.image = "v2" } }
    private var images: [String?] { swarm.wanted("web").filter(\.isServing).map(\.spec.containerSpec?.image) }

    @Test mutating func `a server whose new version exits with 0 is rolled back`() throws {
        try create(3)
        swarm.outcomes = ["n1": .starting]
        try update()
        swarm.outcomes = [:]
        try swarm.change(swarm.wanted("web")[0]) { $0.status.state = .complete }
        swarm.advance(60)
        #expect(try swarm.service("web").updateStatus?.state == "rollback_completed" && images == ["v1", "v1", "v1"])
    }

    @Test mutating func `a worker that is restarted after each short run is updated`() throws {
        try swarm.create("web", 1) { $0.updateConfig = UpdateConfig(parallelism: 1, failureAction: "rollback") }
        for isUpdated in [false, true] {
            if isUpdated { try update() }
            try swarm.change(try swarm.task("web")) { $0.status.state = .complete }
            swarm.advance(10)
        }
        #expect(try swarm.service("web").updateStatus?.state == "completed" && images == ["v2"])
    }

    @Test mutating func `a migration that has run once runs once more`() throws {
        swarm.outcomes = ["n1": .complete, "n2": .complete, "n3": .complete]
        try create(1)
        try update()
        swarm.advance(60)
        #expect(try swarm.service("web").updateStatus?.state == "completed")
        #expect(swarm.store.tasks.sorted.map(\.status.state) == [.complete, .complete])
    }

    @Test(arguments: ["n1", "n2", "n3"])
    mutating func `a slot that was pending holds up no other, and rolls nothing back`(node: ObjectID) throws {
        try create(3)
        try swarm.drain(node)
        try update()
        #expect(images == ["v2", "v2"])
        swarm.advance(3000)
        let status = try #require(try swarm.service("web").updateStatus)
        #expect(images == ["v2", "v2"] && status.state == "completed" && status.reason == .missedDeadline)
    }

    @Test mutating func `a version that fits no node stops nothing beside a pending slot`() throws {
        try create(3)
        try swarm.drain("n1")
        let before = swarm.wanted("web").filter(\.isServing).map(\.id)
        try swarm.update("web") { $0.require("node.hostname==nowhere") }
        swarm.advance(3000)
        #expect(swarm.wanted("web").filter(\.isServing).map(\.id) == before)
        #expect(try swarm.service("web").updateStatus?.isRollback == true)
    }
}
