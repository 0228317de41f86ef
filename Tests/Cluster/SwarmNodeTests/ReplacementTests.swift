import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct ReplacementTests {
    /// Those that start first. `VolumeMoveTests` has the other one.
    private static let reasons: [TaskReplacement.Reason] = [.update, .drain, .rebalance]

    private var swarm = PlacementSwarm(nodes: 1)
    private var serving: [Int?] { swarm.wanted("web").filter(\.isServing).map(\.slot) }

    private mutating func start(_ reason: TaskReplacement.Reason) throws {
        try swarm.create("web", 2) { $0.updateConfig = UpdateConfig(order: "start-first") }
        swarm.addNode()
        swarm.images = ["v1": .assigned]
        switch reason {
        case .update: try swarm.update("web") { $0.taskTemplate.forceUpdate = 1 }
        case .drain: try swarm.changeNode("n1") { $0.spec.availability = "drain" }
        case .rebalance: try swarm.request(PlacementRequest(), of: "web")
        case .volume: break
        }
    }

    @Test(arguments: ReplacementTests.reasons, [false, true])
    mutating func `a replacement ends with an outcome, also if an earlier release began it`(
        reason: TaskReplacement.Reason, isFromEarlierRelease: Bool
    ) throws {
        try start(reason)
        let new = try #require(swarm.wanted("web").first { $0.isReplacing })
        if isFromEarlierRelease { try swarm.change(new) { $0.replacement = nil } }
        #expect(swarm.store.tasks[new.id]?.replacement == new.replacement && new.replacement?.reason == reason)
        swarm.images = [:]
        swarm.settle()
        swarm.advance(30)
        #expect(swarm.store.tasks[new.id]?.replacement?.outcome == .completed && serving == [1, 2])
    }

    @Test(arguments: ReplacementTests.reasons)
    mutating func `a slot has one successor whatever happens at once`(reason: TaskReplacement.Reason) throws {
        try start(reason)
        try swarm.changeNode("n1") { $0.spec.availability = "drain" }
        try swarm.update("web") { $0.taskTemplate.forceUpdate = 2 }
        #expect(swarm.wanted("web").map(\.slot) == [1, 1, 2, 2] && serving == [1, 2])
    }

    @Test mutating func `a scale-down removes the task that is not ready`() throws {
        try swarm.create("web", 2)
        try swarm.change(swarm.wanted("web")[0]) { $0.status.isNotReady = true }
        try swarm.update("web") { $0.scale(to: 1) }
        #expect(swarm.wanted("web").map(\.slot) == [2])
    }

    @Test(arguments: [false, true])
    mutating func `an update replaces the last serving task last`(failsLater: Bool) throws {
        try swarm.create("web", 2)
        let second = swarm.wanted("web")[1]
        (swarm.images, swarm.outcomes) = (["v2": .assigned], ["n1": .starting])
        if !failsLater { try swarm.change(second) { $0.status.isNotReady = true } }
        try swarm.update("web") { $0.taskTemplate.containerSpec?.image = "v2" }
        swarm.images = [:]
        try swarm.change(second) { $0.status.isNotReady = true }
        let new = try #require(swarm.wanted("web").last)
        #expect(serving == [1] && new.image == "v2")
        swarm.outcomes = [:]
        try swarm.change(new) { $0.status.state = .running }
        #expect(swarm.wanted("web").map(\.image) == ["v2", "v2"])
    }

    @Test mutating func `a drain that stops tasks first keeps one of them serving`() throws {
        try swarm.create("web", 2) { $0.taskTemplate.containerSpec?.hostname = "web{{.Task.Slot}}" }
        swarm.addNode()
        swarm.outcomes = ["n2": .starting]
        try swarm.changeNode("n1") { $0.spec.availability = "drain" }
        swarm.advance(119)
        #expect(serving == [2])
        swarm.advance(2)
        #expect(swarm.nodes("web") == ["n2", "n2"])
    }

    @Test mutating func `a quarantined canary holds its step, which begins again after the release`() throws {
        try swarm.create("web", 2, ["canary.steps": "10%:30s"])
        try swarm.update("web") { $0.taskTemplate.containerSpec?.image = "v2" }
        let canary = try #require(swarm.wanted("web").first { $0.isCanary == true })
        try swarm.change(canary) { $0.quarantine = Quarantine(since: .zero) }
        swarm.advance(3600)
        #expect(try swarm.service("web").updateStatus?.message?.hasPrefix("canary task web.1 is quarantined") == true)
        try swarm.change(canary) { $0.quarantine = nil }
        swarm.advance(29)
        #expect(try swarm.service("web").stableSpec != nil)
        swarm.advance(30)
        #expect(swarm.wanted("web").map(\.image) == ["v2", "v2"])
    }

    @Test mutating func `a drain that is taken back leaves a database with its volume`() throws {
        try swarm.create("web", 1) { $0.taskTemplate.containerSpec?.mounts = [Mount(source: "data", target: "/data")] }
        let before = swarm.wanted("web").map(\.id)
        swarm.addNode()
        swarm.images = ["v1": .assigned]
        try swarm.changeNode("n1") { $0.spec.availability = "drain" }
        try swarm.changeNode("n1") { $0.spec.availability = "active" }
        swarm.advance(300)
        #expect(swarm.wanted("web").map(\.id) == before)
    }

    @Test(arguments: [false, true])
    mutating func `a slot that a scale-down has kept for serving outlasts its own replacement`(isSticky: Bool) throws {
        try swarm.create("web", 2, ["placement.sticky": "\(isSticky)"])
        try swarm.change(swarm.wanted("web")[0]) {
            if isSticky { $0.status.isNotReady = true } else { $0.quarantine = Quarantine(since: .zero) }
        }
        try swarm.update("web") { $0.scale(to: 1) }
        swarm.outcomes = ["n1": .starting]
        try swarm.update("web") { ($0.taskTemplate.forceUpdate, $0.updateConfig) = (1, UpdateConfig(parallelism: 0)) }
        #expect(swarm.wanted("web").map(\.slot) == [1, 2] && swarm.wanted("web").last?.spec.forceUpdate == 1)
    }
}
