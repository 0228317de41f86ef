import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// On one node with 4 CPUs.
struct QueueTests {
    private var swarm = PlacementSwarm(nodes: 1)
    private let low = ["placement.priority": "-10"]

    private var victims: [SwarmTask] { swarm.store.tasks.sorted.filter(\.isPreempted) }

    @Test mutating func `stacks share the room by their weights`() throws {
        try swarm.job("a_job", 30, cpus: 1)
        try swarm.job("b_job", 30, cpus: 1)
        #expect(swarm.held == "aaaa")
        try swarm.finishOldest(6)
        #expect(swarm.held == "aabb")
        try swarm.setPolicy("b") { $0.weight = 3 }
        try swarm.finishOldest(6)
        #expect(swarm.held == "abbb")
    }

    @Test mutating func `stacks take turns with room for one task, after higher priorities`() throws {
        try swarm.job("a_job", 3, cpus: 4)
        try swarm.job("b_job", 3, cpus: 4)
        try swarm.job("c_job", 2, cpus: 4, ["placement.priority": "1"])
        var order = ""
        for _ in 0..<8 {
            order += swarm.held
            try swarm.finishOldest()
        }
        #expect(order == "accbabab")
    }

    @Test mutating func `small jobs do not starve a large one, and its held room keeps no service out`() throws {
        try swarm.job("a_job", 30, cpus: 1)
        try swarm.job("b_job", 1, cpus: 3)
        try swarm.finishOldest(2)
        #expect(swarm.held == "aa" && swarm.store.tasks.sorted.contains { $0.status.reason == .queued })
        try swarm.deploy("a_web", cpus: 1)
        #expect(swarm.counts("a_web") == [1])
        try swarm.finishOldest(2)
        #expect(swarm.held == "ab")
    }

    @Test mutating func `a restart and an update keep their room`() throws {
        try swarm.deploy("a_web", cpus: 4)
        try swarm.job("b_job", 1, cpus: 4, ["placement.priority": "100"])
        swarm.crash(swarm.holders[0])
        swarm.advance(10)
        try swarm.update("a_web") { $0.taskTemplate.containerSpec?.image = "v2" }
        #expect(swarm.held == "a" && swarm.holders[0].spec.containerSpec?.image == "v2")
    }

    @Test mutating func `the fewest tasks are preempted once, and those that stop early do not return`() throws {
        try swarm.create("low", 4, low, cpus: 1)
        swarm.ignoresStops = true
        try swarm.create("high", 1, cpus: 2)
        #expect(victims.count == 2 && swarm.wanted("high")[0].status.reason == .preempting)
        try swarm.change(victims[0]) { $0.status.state = .shutdown }
        #expect(victims.count == 2 && swarm.held == "lll")
        swarm.ignoresStops = false
        swarm.settle()
        #expect(victims.count == 2 && swarm.held == "hll" && victims[1].status.reason == .preempted)
        try swarm.update("high") { $0.scale(to: 0) }
        #expect(swarm.counts("low") == [4])
    }

    @Test mutating func `a global service preempts on every node`() throws {
        swarm.addNode()
        try swarm.create("low", 4, low, cpus: 2)
        try swarm.create("agent", 1, cpus: 1) { $0.mode = ServiceMode(global: GlobalMode()) }
        #expect(swarm.counts("agent") == [1, 1] && swarm.counts("low") == [1, 1])
    }

    @Test mutating func `a task that cannot start preempts nothing, and holds no room`() throws {
        try swarm.create("huge", 1, cpus: 5)
        try swarm.create("bound", 1, cpus: 1) { $0.taskTemplate.placement = Placement(constraints: ["node.id==n9"]) }
        try swarm.create("low", 4, low, cpus: 1)
        try swarm.create("equal", 1, low, cpus: 1)
        #expect(swarm.held == "llll" && victims.isEmpty)
    }

    @Test mutating func `a task with a volume is spared, and its author is told`() throws {
        let warnings = try swarm.create("db", 1, low, cpus: 4) {
            $0.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: "data", target: "/data")]
        }
        try swarm.create("high", 1, cpus: 1)
        #expect(swarm.held == "d" && warnings.contains("never preempted"))
    }

    @Test(arguments: [[:], ["cron.schedule": "@every 1h"]])
    mutating func `a preempted job runs again without a restart policy`(options: [String: String]) throws {
        try swarm.job("a_job", 1, cpus: 4, low.merging(options) { $1 })
        swarm.advance(3600)
        for round in 1...8 {
            try swarm.job("b_job\(round)", 1, cpus: 4)
            #expect(swarm.held == "b")
            try swarm.finishOldest()
            #expect(swarm.held == "a")
        }
    }

    @Test mutating func `a job that completes while it is preempted does not run twice`() throws {
        try swarm.job("a_job", 1, cpus: 4, low)
        swarm.ignoresStops = true
        try swarm.job("b_job", 1, cpus: 4)
        try swarm.finishOldest(2)
        #expect(swarm.held.isEmpty && swarm.store.tasks.count == 2)
    }
}
