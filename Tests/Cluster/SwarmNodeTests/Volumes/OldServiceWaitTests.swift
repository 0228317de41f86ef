import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// `old` has the volume `data` on n2, and `new` is to replace it.
@Suite struct OldServiceWaitTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)

    init() throws {
        try swarm.create("old", 1) { spec in
            spec.mount("data")
            spec.require("node.id==n2")
        }
        swarm.advance(1)
    }

    private mutating func rename(
        _ old: String = "old", to new: String = "new", _ change: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        try swarm.create(new, 1, ["volume.wait-for": old]) { spec in
            spec.mount("data")
            change(&spec)
        }
        swarm.advance(120)
    }

    private mutating func remove(_ name: String) throws {
        try swarm.submit(.removeService(id: try swarm.service(name).id))
        swarm.advance(120)
    }

    private var states: [TaskState] { swarm.wanted("new").map(\.desiredState) }

    @Test(arguments: ["stop-first", "start-first"])
    mutating func `the task starts on the data's node once the old container has stopped`(order: String) throws {
        try rename { $0.updateConfig = UpdateConfig(order: order) }
        #expect(try states == [.ready] && swarm.task("old").isServing)
        swarm.ignoresStops = true
        try remove("old")
        #expect(states == [.ready])
        swarm.ignoresStops = false
        swarm.settle()
        #expect(try swarm.task("new").isServing && swarm.nodes("new") == ["n2"])
    }

    @Test(arguments: ["stop-first", "start-first", "canary"])
    mutating func `an update does not end the wait`(kind: String) throws {
        try rename { spec in
            spec.updateConfig = UpdateConfig(order: kind == "stop-first" ? kind : "start-first")
            if kind == "canary" { spec.set("canary.steps", "50%:1s") }
        }
        try swarm.update("new") { $0.taskTemplate.containerSpec?.image = "v2" }
        swarm.advance(3600)
        #expect(states == [.ready])
        try remove("old")
        #expect(try swarm.task("new").isServing)
    }

    @Test mutating func `the old service restarts, and counts while it is scaled to 0`() throws {
        try rename()
        swarm.crash(try swarm.task("old"))
        swarm.advance(60)
        #expect(try states == [.ready] && swarm.task("old").isServing)
        try swarm.update("old") { $0.scale(to: 0) }
        swarm.advance(600)
        #expect(states == [.ready])
    }

    @Test mutating func `after a rename back, only the younger service waits`() throws {
        try rename()
        try remove("old")
        try rename("new", to: "old")
        swarm.crash(try swarm.task("new"))
        swarm.advance(60)
        #expect(try swarm.task("new").isServing && swarm.task("old").desiredState == .ready)
    }

    @Test(arguments: ["volume", "stack"])
    mutating func `a service with other storage, or of another stack, is not waited for`(other: String) throws {
        try rename { spec in
            if other == "volume" { spec.mount("other") } else { spec.labels?[StackLabel.namespace] = "blog" }
        }
        #expect(try swarm.task("new").isServing)
    }

    @Test mutating func `a service with a single writer can be renamed`() throws {
        try swarm.update("old") { $0.set("volume.single-writer", "true") }
        try rename { $0.set("volume.single-writer", "true") }
        swarm.crash(try swarm.task("old"))
        swarm.advance(60)
        #expect(try states == [.ready] && swarm.task("old").isServing)
        try remove("old")
        #expect(try swarm.task("new").isServing)
    }
}
