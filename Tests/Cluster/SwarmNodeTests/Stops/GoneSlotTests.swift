import Store
import SwarmCore
import SwarmModel
import Testing

/// Slots that get no new task, so that the history limit would never cut them.
@Suite struct GoneSlotTests {
    private var swarm = PlacementSwarm(nodes: 3)

    private mutating func completeAll() throws {
        for task in swarm.store.tasks.sorted where task.desiredState == .complete {
            try swarm.change(task) { $0.status.state = .complete }
        }
    }

    @Test(arguments: [false, true]) mutating func `a removed node leaves no task of a global service`(isJob: Bool)
        throws
    {
        let mode = isJob ? ServiceMode(globalJob: GlobalMode()) : ServiceMode(global: GlobalMode())
        try swarm.create("agent", 1) { $0.mode = mode }
        try completeAll()
        try swarm.changeNode("n2") { $0.status.state = "down" }
        try swarm.removeNode("n3")
        #expect(swarm.store.tasks.sorted.compactMap(\.nodeID).sorted() == ["n1", "n2"])
    }

    @Test mutating func `a replicated service keeps the history that it has on a removed node`() throws {
        try swarm.create("web", 3)
        try swarm.removeNode("n3")
        #expect(swarm.store.tasks(onNode: "n3").map(\.status.state) == [.orphaned])
    }

    @Test mutating func `a job that has shrunk keeps only the history of its present slots`() throws {
        try swarm.create("batch", 1) {
            $0.mode = ServiceMode(replicatedJob: .init(maxConcurrent: 8, totalCompletions: 8))
        }
        try completeAll()
        try swarm.update("batch") { $0.mode.replicatedJob = .init(maxConcurrent: 2, totalCompletions: 2) }
        #expect(swarm.store.tasks.sorted.compactMap(\.slot).sorted() == [0, 0, 1, 1])
    }
}
