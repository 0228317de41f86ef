import Orchestration
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// `etcd` has `disruption.max=1`, and a slot on each of n1 to n3.
struct DisruptionLimitTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)
    private let limit = ["disruption.max": "1"]
    private var serving: [SwarmTask] { swarm.wanted("etcd").filter(\.isServing) }

    private func held() throws -> [HeldStop] {
        StopSurvey(of: try swarm.service("etcd"), in: swarm.store, at: swarm.time).held
    }

    private mutating func create(_ change: (inout ServiceSpec) -> Void = { _ in }) throws {
        try swarm.create("etcd", 3, limit) {
            $0.taskTemplate.placement = Placement(maxReplicas: 1)
            change(&$0)
        }
    }

    @Test(arguments: ["plain", "volumes", "global"])
    mutating func `a second drain waits beyond its deadline, until the first slot is back`(kind: String) throws {
        try create {
            if kind == "volumes" { $0.mount("data-{{.Task.Slot}}") }
            if kind == "global" { ($0.mode, $0.taskTemplate.placement) = (ServiceMode(global: .init()), nil) }
        }
        try swarm.drain("n1")
        try swarm.drain("n2")
        swarm.advance(3000)
        #expect(swarm.counts("etcd") == [0, 1, 1])
        let stop = try #require(try held().first)
        #expect(stop.cause == .drain && stop.answer.protection == .disruptionMax)
        #expect(try #require(stop.deadline) < swarm.time)
        try swarm.changeNode("n1") { $0.spec.availability = "active" }
        swarm.advance(60)
        #expect(swarm.counts("etcd") == [1, 0, 1])
    }

    @Test mutating func `a drain that is taken back ends a replacement that has no node`() throws {
        try create { $0.updateConfig = UpdateConfig(order: "start-first") }
        try swarm.drain("n1")
        try swarm.drain("n2")
        let kept = try #require(serving.first { $0.nodeID == "n2" })
        try swarm.changeNode("n2") { $0.spec.availability = "active" }
        swarm.advance(3000)
        #expect(swarm.wanted("etcd").filter { $0.slot == kept.slot }.map(\.id) == [kept.id])
        #expect(try held().isEmpty)
    }

    @Test mutating func `an update does not complete while the limit keeps an old task on a drained node`() throws {
        try swarm.drain("n3")
        try swarm.create("etcd", 2, limit) {
            $0.updateConfig = UpdateConfig(failureAction: "continue", order: "start-first")
        }
        try swarm.drain("n1")
        swarm.advance(60)
        try swarm.drain("n2")
        try swarm.update("etcd") { $0.taskTemplate.containerSpec?.image = "v2" }
        for _ in 1...5 { swarm.advance(700) }
        #expect(serving.count == 1)
        #expect(try swarm.service("etcd").updateStatus?.isPaused == true)
    }

    @Test(arguments: ["down", "unknown"])
    mutating func `a slot on a node that is not heard counts as out`(state: String) throws {
        try create()
        try swarm.changeNode("n1") { $0.status.state = state }
        try swarm.drain("n2")
        swarm.advance(3000)
        #expect(swarm.counts("etcd")[1] == 1)
    }

    @Test mutating func `a drain warns, and does not trust the first statuses of a node that has returned`() throws {
        try create()
        try swarm.lose("n1")
        let (node, time) = (try #require(swarm.store.nodes["n2"]), swarm.time)
        #expect(StopSurvey.warnings(aboutDraining: node, in: swarm.store, at: time, for: .daemon).count == 1)
        try swarm.drain("n2")
        try swarm.changeNode("n1") { ($0.status.state, $0.status.returnedAt) = ("ready", time) }
        #expect(swarm.counts("etcd") == [1, 1, 1])
        swarm.advance(11)
        #expect(swarm.counts("etcd") == [1, 0, 1])
    }

    @Test mutating func `an update of all tasks at once stops one, and pauses if that does not return`() throws {
        try create { $0.updateConfig = UpdateConfig(parallelism: 0) }
        swarm.outcomes = ["n1": .starting, "n2": .starting, "n3": .starting]
        try swarm.update("etcd") { $0.taskTemplate.containerSpec?.image = "v2" }
        #expect(try serving.count == 2 && held().map(\.answer.protection) == [.disruptionMax, .disruptionMax])
        swarm.advance(3000)
        #expect(try serving.count == 2 && swarm.service("etcd").updateStatus?.isPaused == true)
    }

    @Test mutating func `tasks that are out are replaced, however many they are`() throws {
        try create()
        for task in serving.dropFirst() { try swarm.change(task) { $0.status.isNotReady = true } }
        try swarm.update("etcd") { $0.taskTemplate.containerSpec?.image = "v2" }
        swarm.advance(60)
        #expect(serving.map(\.spec.containerSpec?.image) == ["v2", "v2", "v2"])
    }

    @Test mutating func `an update first repairs the pending slot that the others wait for`() throws {
        try create { $0.taskTemplate.placement?.constraints = ["node.hostname!=n1"] }
        try swarm.update("etcd") {
            $0.taskTemplate.placement?.constraints = nil
            $0.taskTemplate.containerSpec?.image = "v2"
        }
        swarm.advance(60)
        #expect(serving.map(\.spec.containerSpec?.image) == ["v2", "v2", "v2"])
    }

    @Test mutating func `a start-first update takes no slot out`() throws {
        try swarm.create("etcd", 3, limit) { $0.updateConfig = UpdateConfig(parallelism: 3, order: "start-first") }
        try swarm.update("etcd") { $0.taskTemplate.containerSpec?.image = "v2" }
        #expect(serving.map(\.spec.containerSpec?.image) == ["v2", "v2", "v2"])
    }

    @Test mutating func `a scale-down goes one by one, and to zero at once`() throws {
        try create()
        swarm.ignoresStops = true
        try swarm.update("etcd") { $0.scale(to: 1) }
        #expect(serving.count == 2)
        try swarm.update("etcd") { $0.scale(to: 0) }
        #expect(serving.isEmpty)
    }

    @Test mutating func `the update of a sidecar counts against its partner's limit`() throws {
        try create()
        try swarm.create("side", 1, ["sidecar.of": "etcd"]) { $0.updateConfig = UpdateConfig(parallelism: 0) }
        swarm.ignoresStops = true
        try swarm.update("side") { $0.taskTemplate.forceUpdate = 1 }
        #expect(swarm.wanted("side").count(where: \.isServing) == 2)
        try swarm.drain(try #require(swarm.wanted("side").first(where: \.isServing)?.nodeID))
        swarm.advance(10)
        #expect(serving.count == 3)
    }

    @Test mutating func `preemption takes no more than the limit`() throws {
        try swarm.create("etcd", 3, limit.merging(["placement.priority": "-1"]) { $1 }, cpus: 4)
        try swarm.create("web", 2, cpus: 4)
        swarm.advance(60)
        #expect(serving.count == 2 && swarm.counts("web").reduce(0, +) == 1)
    }

    @Test mutating func `a backup's pause counts, and is refused while a slot is out`() throws {
        try create { $0.mount("data-{{.Task.Slot}}") }
        try swarm.addTarget()
        swarm.stepResult = nil
        try swarm.submit(.backup(volume: "data-1", target: nil, mode: .pause, command: nil))
        #expect(throws: SwarmError.self) {
            try swarm.submit(.backup(volume: "data-2", target: nil, mode: .pause, command: nil))
        }
        try swarm.drain(try #require(serving[2].nodeID))
        #expect(serving.count == 3)
    }

    @Test mutating func `a backup of a volume whose first task has not started is refused`() throws {
        swarm.images = ["v1": .assigned]
        try create { $0.mount("data-{{.Task.Slot}}") }
        try swarm.addTarget()
        #expect(throws: SwarmError.self) {
            try swarm.submit(.backup(volume: "data-1", target: nil, mode: .stop, command: nil))
        }
    }

    @Test mutating func `a job cannot have a limit, and one that holds nothing back warns`() throws {
        #expect(throws: SwarmError.self) { try swarm.job("a_job", 2, cpus: 0, limit) }
        #expect(try swarm.create("one", 1, limit).contains("disruption.max"))
        #expect(try !swarm.create("two", 2, limit).contains("disruption.max"))
    }
}
