import Store
import SwarmCore
import Testing

@testable import Dashboard

@Suite struct UsageTests {
    private var swarm = FakeSwarm()
    private var ledger = UsageLedger()

    init() {
        swarm.addService("web", stack: "shop", on: ["n1", "n2"])
        swarm.addService("db", stack: "shop", on: ["n2"])
        swarm.addService("bank", stack: "bank", on: ["n1"])
    }

    /// Each task uses a quarter of a core, 100 bytes and 3 connections, and accepts 2 a second.
    private mutating func sample(at second: Int64, tasks: [String: [String]]? = nil) {
        let (total, placed) = (UInt64(second), ["n1": ["web.1", "bank.1"], "n2": ["web.2", "db.1"]])
        let task = NodeCounters.Counters(cpu: total * 250_000_000, memory: 100, open: 3, accepted: total * 2)
        let answers = (tasks ?? placed).mapValues { ids in
            NodeCounters(
                time: second * 1_000_000_000, host: NodeCounters.Counters(cpu: total * 1_000_000_000, memory: 5000),
                tasks: Dictionary(uniqueKeysWithValues: ids.map { ($0, task) }))
        }
        ledger.record(answers, in: swarm.store, at: FakeSwarm.start + .seconds(second))
    }

    private func current(_ stacks: VisibleStacks = .all, tasksOf scope: UsageScope? = nil) throws -> JSON {
        try JSON(ledger.current(for: stacks, tasksOf: scope, in: swarm.store))
    }

    private func history(_ scope: UsageScope, _ stacks: VisibleStacks = .all, at second: Int64) throws -> [Double?] {
        let answer = ledger.history(for: stacks, of: scope, in: swarm.store, at: FakeSwarm.start + .seconds(second))
        return try JSON(answer)["Memory"].elements.map(\.double)
    }

    @Test mutating func `rates need two samples, and a service is the sum of its tasks`() throws {
        sample(at: 0)
        #expect(try current()["Services"]["web"] == JSON(#"{"Memory":200,"Connections":6}"#))
        sample(at: 10)
        let now = try current()
        #expect(try now["Services"]["web"] == JSON(#"{"CPU":0.5,"Memory":200,"Connections":6,"ConnectionRate":4}"#))
        #expect(try now["Nodes"]["n1"] == JSON(#"{"CPU":1,"Memory":5000,"Connections":6,"ConnectionRate":4}"#))
        #expect(now["Tasks"] == .null)
    }

    @Test mutating func `a rebooted node has no rate, a silent one is named, and none speaks for another`() throws {
        sample(at: 50)
        sample(at: 5, tasks: ["n1": ["web.1", "db.1", "unknown"]])
        let now = try current(tasksOf: .all)
        #expect(now["Tasks"].names == ["web.1"] && now["Nodes"]["n1"]["CPU"] == .null)
        #expect(now["SilentNodes"].ids == ["n2"])
    }

    @Test mutating func `a stack limit hides other services and their tasks, also from sums`() throws {
        let shop = VisibleStacks(names: ["shop"])
        sample(at: 0)
        let now = try current(shop, tasksOf: .node("n1"))
        #expect(now["Services"].names == ["db", "web"] && now["Tasks"].names == ["web.1"])
        #expect(try history(.all, shop, at: 0).last == 300)
        #expect(try history(.all, at: 0).last == 400)
    }

    @Test mutating func `the history keeps one hour, with gaps where there was no sample`() throws {
        for second: Int64 in [0, 10, 3590, 3610] { sample(at: second) }
        let values = try history(.stack("shop"), at: 3615)
        #expect(values.count == 360 && values.compactMap(\.self).count == 2)
        #expect(Array(values.suffix(3)) == [300, nil, 300])
        #expect(try history(.node("n2"), at: 3620).last == 5000)
        #expect(try history(.service("db"), at: 7300).allSatisfy { $0 == nil })
    }

    @Test mutating func `two samples in a step are averaged, and a clock set back starts a new history`() throws {
        sample(at: 100)
        sample(at: 105, tasks: ["n1": ["web.1"]])
        #expect(try history(.service("web"), at: 105).last == 150)
        sample(at: 0)
        #expect(try history(.service("web"), at: 105).compactMap(\.self) == [200])
    }

    @Test mutating func `a removed service loses its history`() throws {
        sample(at: 0)
        swarm.commit(.remove(.service, "db"))
        sample(at: 10)
        swarm.addService("db")
        #expect(try history(.service("db"), at: 10).allSatisfy { $0 == nil })
    }
}
