import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Orchestration
@testable import SwarmNode

/// Counts the tasks that the orchestrator reads for a change.
struct PlanCostTests {
    private func swarm(tasks: UInt64, _ change: (inout ServiceSpec) -> Void = { _ in }) throws -> PlacementSwarm {
        var swarm = PlacementSwarm(nodes: 4)
        swarm.comparesPlans = tasks <= 10
        try swarm.create("web", tasks) {
            $0.updateConfig = UpdateConfig()
            $0.updateConfig?.parallelism = 0
            change(&$0)
        }
        return swarm
    }

    private func reads(_ swarm: inout PlacementSwarm, _ change: (inout PlacementSwarm) throws -> Void) throws -> Int {
        let before = try #require(swarm.store.settled.slots as? SlotMemory).tasksRead
        try change(&swarm)
        return try #require(swarm.store.settled.slots as? SlotMemory).tasksRead - before
    }

    private func crash(_ swarm: inout PlacementSwarm) throws {
        let task = try #require(swarm.wanted("web").first { $0.status.state == .running })
        swarm.crash(task)
        swarm.advance(6)
        #expect(swarm.wanted("web").contains { $0.slot == task.slot && $0.id != task.id })
    }

    private func update(_ swarm: inout PlacementSwarm, to image: String) throws {
        try swarm.update("web") { $0.taskTemplate.containerSpec?.image = image }
        swarm.advance(6)
    }

    @Test(arguments: [false, true])
    func `a crash reads as many tasks in a large service with a history as in a small one`(arePending: Bool) throws {
        let counts = try [10, 200].map { (size: UInt64) in
            var swarm = try swarm(tasks: size) {
                $0.taskTemplate.placement = Placement()
                $0.taskTemplate.placement?.maxReplicas = arePending ? 1 : nil
            }
            for version in 2...5 { try update(&swarm, to: "v\(version)") }
            return try reads(&swarm, crash)
        }
        #expect(counts[0] > 0 && counts[1] <= counts[0] * 2)
    }

    @Test(arguments: ["stop-first", "start-first"])
    func `a rollout reads tasks in proportion to its size`(order: String) throws {
        let counts = try [10, 30].map { (size: UInt64) in
            var swarm = try swarm(tasks: size) {
                ($0.updateConfig!.parallelism, $0.updateConfig!.order) = (1, order)
            }
            let count = try reads(&swarm) { try update(&$0, to: "v2") }
            #expect(try swarm.service("web").updateStatus?.state == "completed")
            return count
        }
        #expect(counts[1] <= counts[0] * 4)
    }

    @Test func `a node's label and an unused network concern only the services that depend on them`() throws {
        var swarm = PlacementSwarm(nodes: 2)
        for node in ["n1", "n2"] {
            try swarm.create("on-\(node)", 3) {
                $0.taskTemplate.placement = Placement()
                $0.taskTemplate.placement?.constraints = ["node.id==\(node)", "node.labels.out!=yes"]
            }
        }
        let labelled = try reads(&swarm) { try $0.changeNode("n1") { $0.spec.labels = ["zone": "a"] } }
        #expect(labelled == 3)
        #expect(try reads(&swarm) { try $0.submit(.createNetwork(NetworkSpec(name: "unused"))) } == 0)
        try swarm.changeNode("n1") { $0.spec.labels = ["out": "yes"] }
        #expect(swarm.nodes("on-n1") == ["-", "-", "-"] && swarm.nodes("on-n2") == ["n2", "n2", "n2"])
    }

    @Test func `a new node gets its task of a global service, and the other slots are not read`() throws {
        var swarm = PlacementSwarm(nodes: 30)
        try swarm.create("agent", 0) { $0.mode = .init(global: .init()) }
        let count = try reads(&swarm) { $0.addNode() }
        #expect(swarm.counts("agent") == Array(repeating: 1, count: 31))
        #expect(count < 15)
    }
}
