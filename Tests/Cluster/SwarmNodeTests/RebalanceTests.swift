import Reports
import Scheduling
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct RebalanceTests {
    private static let automatic = ["rebalance": "true"]

    /// `web` is on `n1`, and `n2` has just joined.
    private func swarm(_ replicas: UInt64 = 4, _ options: [String: String] = automatic) throws -> PlacementSwarm {
        var swarm = PlacementSwarm(nodes: 1)
        try swarm.create("web", replicas, options)
        swarm.addNode()
        return swarm
    }

    @Test func `tasks move one at a time to a node that has settled, each before its original stops`() throws {
        var swarm = try swarm()
        swarm.advance(9)
        #expect(swarm.counts("web") == [4, 0])
        for expected in [[4, 1], [3, 2], [2, 2]] {
            swarm.advance(5)
            #expect(swarm.counts("web") == expected)
        }
        swarm.advance(600)
        #expect(swarm.events.map { $0["state"] } == ["started", "completed", "started", "completed"])
        #expect(swarm.events.first?["task"] == "web.4" && swarm.events.first?["to"] == "n2")
    }

    @Test func `a flapping node gets no task`() throws {
        var swarm = try swarm()
        for state in ["down", "ready", "down", "ready"] {
            swarm.advance(8)
            try swarm.changeNode("n2") { $0.status.state = state }
        }
        #expect(swarm.events.isEmpty)
    }

    @Test func `without the label, tasks move once on request, as the dry run has listed`() throws {
        var swarm = try swarm(6, [:])
        swarm.addNode()
        swarm.advance(600)
        #expect(swarm.counts("web") == [6, 0, 0])
        let planned = RebalanceReport(of: try swarm.service("web"), in: swarm.store, at: swarm.time, plans: true)
            .planned
        try swarm.request(PlacementRequest(), of: "web")
        swarm.advance(60)
        let done = swarm.events.filter { $0["state"] == "completed" }
        #expect(done.map { [$0["task"], $0["from"], $0["to"]] } == planned.map { [$0.task, $0.from, $0.to] })
        swarm.addNode()
        swarm.advance(600)
        #expect(swarm.counts("web") == [2, 2, 2, 0])
    }

    @Test func `a node takes four moves at a time from all services`() throws {
        var swarm = PlacementSwarm(nodes: 1)
        for name in ["a", "b"] {
            try swarm.create(name, 12, Self.automatic) { $0.updateConfig = UpdateConfig(parallelism: 0) }
        }
        swarm.addNode()
        swarm.advance(11)
        #expect(swarm.moves("started") == 4)
        swarm.advance(60)
        #expect(swarm.counts("a") == [6, 6] && swarm.counts("b") == [6, 6])
    }

    @Test(arguments: [TaskState.failed, .preparing])
    func `the originals stay if their copies fail or hang, and the attempts end`(outcome: TaskState) throws {
        var swarm = try swarm()
        swarm.outcomes["n2"] = outcome
        let tasks = swarm.wanted("web").map(\.id)
        swarm.advance(2 * 3600)
        #expect(swarm.wanted("web").map(\.id) == tasks)
        #expect(swarm.moves("started") == RebalanceRules.maximumFailures)
        #expect(swarm.moves("failed") == RebalanceRules.maximumFailures)
        swarm.outcomes = [:]
        try swarm.request(PlacementRequest(), of: "web")
        swarm.advance(60)
        #expect(swarm.counts("web") == [2, 2])
    }

    @Test func `a task that keeps failing after its move is not moved back and forth`() throws {
        var swarm = try swarm(2)
        for _ in 0..<100 {
            swarm.advance(20)
            for task in swarm.wanted("web") where task.nodeID == "n2" && task.activeMove == nil { swarm.crash(task) }
        }
        #expect((1...RebalanceRules.maximumFailures).contains(swarm.moves("started")))
    }

    @Test(arguments: ["update", "scale", "source", "target", "drain", "crash"])
    func `a move that is interrupted leaves one task in each slot`(event: String) throws {
        var swarm = try swarm()
        swarm.advance(11)
        #expect(swarm.counts("web") == [4, 1])
        switch event {
        case "update": try swarm.update("web") { $0.taskTemplate.containerSpec?.image = "v2" }
        case "scale": try swarm.update("web") { $0.scale(to: 2) }
        case "source": try swarm.changeNode("n1") { $0.status.state = "down" }
        case "target": try swarm.changeNode("n2") { $0.status.state = "down" }
        case "drain": try swarm.changeNode("n1") { $0.spec.availability = "drain" }
        default: swarm.crash(swarm.wanted("web")[3])
        }
        swarm.advance(120)
        let expected = ["scale": [1, 1], "source": [0, 4], "target": [4, 0], "drain": [0, 4]][event] ?? [2, 2]
        #expect(swarm.counts("web") == expected)
        #expect(Set(swarm.wanted("web").map(\.slot)).count == swarm.wanted("web").count)
        #expect(
            swarm.wanted("web").allSatisfy { $0.activeMove == nil && $0.image == (event == "update" ? "v2" : "v1") })
    }

    @Test func `moves follow preferences and wait for room`() throws {
        var swarm = PlacementSwarm(nodes: 2)
        let zones = PlacementPreference(spread: SpreadOver(spreadDescriptor: "node.labels.zone"))
        try swarm.create("web", 4, Self.automatic, cpus: 1) {
            $0.taskTemplate.placement = Placement(preferences: [zones])
        }
        swarm.addNode(labels: ["zone": "b"])
        try swarm.create("large", 1, cpus: 4)
        swarm.advance(100)
        #expect(swarm.counts("web") == [2, 2, 0])
        try swarm.update("large") { $0.scale(to: 0) }
        swarm.advance(100)
        #expect(swarm.counts("web") == [1, 1, 2])
    }

    @Test func `a request moves the tasks that break a new rule`() throws {
        var swarm = PlacementSwarm(nodes: 2)
        try swarm.create("db", 1)
        try swarm.create("web", 4)
        try swarm.update("web") { $0.set("placement.avoid", "db") }
        #expect(swarm.counts("web") == [2, 2])
        try swarm.request(PlacementRequest(), of: "web")
        swarm.advance(60)
        #expect(swarm.counts("web") == [0, 4])
    }

    @Test(arguments: [true, false])
    func `a service that took every node makes room for one that it avoids`(isAutomatic: Bool) throws {
        var swarm = PlacementSwarm(nodes: 3)
        try swarm.create("web", 5, ["placement.avoid": "db", "rebalance": "\(isAutomatic)"])
        swarm.advance(60)
        try swarm.create("db", 1)
        #expect(swarm.nodes("db") == ["-"])
        if !isAutomatic { try swarm.request(PlacementRequest(), of: "web") }
        swarm.advance(120)
        #expect(swarm.nodes("db") == ["n3"] && swarm.counts("web").sorted() == [0, 2, 3])
        #expect(swarm.moves("started") == 1)
    }

    @Test func `a sticky slot gets its node back from a service that avoids it`() throws {
        var swarm = PlacementSwarm(nodes: 3)
        try swarm.create("db", 1, ["placement.sticky": "true"])
        try swarm.submit(.removeService(id: try swarm.service("db").id))
        try swarm.create("web", 5, ["placement.avoid": "db", "rebalance": "true"])
        try swarm.create("db", 1, ["placement.sticky": "true"])
        #expect(swarm.nodes("db") == ["-"])
        swarm.advance(120)
        #expect(swarm.nodes("db") == ["n1"] && swarm.counts("web").sorted() == [0, 2, 3])
    }

    @Test func `no node is freed for a rival that would not fit on it`() throws {
        var swarm = PlacementSwarm(nodes: 2)
        try swarm.create("web", 4, ["placement.avoid": "db", "rebalance": "true"])
        try swarm.create("db", 1, cpus: 1000)
        swarm.advance(120)
        #expect(swarm.counts("web") == [2, 2] && swarm.moves("started") == 0)
    }

    @Test func `the label warns of volumes that stay behind`() throws {
        var swarm = PlacementSwarm(nodes: 1)
        let response = try swarm.create("db", 2, Self.automatic) {
            $0.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: "data", target: "/data")]
        }
        #expect(response.contains("writes to /data, which stays behind"))
    }

    @Test(arguments: 1...10 as ClosedRange<UInt64>)
    func `rebalancing ends for any mix of rules, and breaks none`(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        func below(_ bound: Int) -> Int { Int(random.next() % UInt64(bound)) }
        var swarm = PlacementSwarm(nodes: 2)
        let zones = PlacementPreference(spread: SpreadOver(spreadDescriptor: "node.labels.zone"))
        let rules = [
            "a": [:], "b": ["placement.with": "a"], "c": ["placement.avoid": below(2) == 0 ? "a" : "c"], "d": [:],
        ]
        for name in rules.keys.sorted() {
            let options = Self.automatic.merging(rules[name] ?? [:]) { $1 }
            try swarm.create(name, UInt64(1 + below(6)), options, cpus: name == "d" ? Int64(below(2)) : 0) {
                $0.updateConfig = UpdateConfig(parallelism: UInt64(below(3)))
                $0.taskTemplate.placement = Placement(preferences: name != "d" && below(3) == 0 ? [zones] : [])
            }
        }
        for _ in 0...below(4) { swarm.addNode(labels: ["zone": "z\(below(2))"]) }
        for _ in 0..<60 {
            swarm.advance(5)
            let (a, b, c) = (swarm.counts("a"), swarm.counts("b"), swarm.counts("c"))
            #expect(zip(a, b).allSatisfy { $0 > 0 || $1 == 0 })
            if rules["c"]?["placement.avoid"] == "a" { #expect(zip(a, c).allSatisfy { $0 == 0 || $1 == 0 }) }
        }
        let (index, plain) = (swarm.store.index, swarm.counts("d"))
        swarm.advance(300)
        #expect(swarm.store.index == index && swarm.moves("started") == swarm.moves("completed"))
        #expect(plain.max() ?? 0 <= (plain.min() ?? 0) + 1)
    }
}
