import Dispatching
import Execution
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct FenceTermsTests {
    private static func terms(of holder: ObjectID, managers: Int, workers: Int) -> FenceTerms {
        FenceTerms(holder: holder, managers: (0..<managers).map { "m\($0)" }, workers: (0..<workers).map { "w\($0)" })
    }

    private static func keeps(_ terms: FenceTerms, with reached: [ObjectID]) -> Bool {
        let times: [ObjectID: Instant] = Dictionary(uniqueKeysWithValues: reached.map { ($0, .zero) })
        return !terms.needsLease || terms.leaseStart(vouchedAt: times) != nil
    }

    @Test(arguments: 1...5, 0...4) func `in every partition exactly one side has the task`(managers: Int, workers: Int)
    {
        for holder in workers > 0 ? ["m0", "w0"] : ["m0"] {
            let terms: FenceTerms = Self.terms(of: holder, managers: managers, workers: workers)
            let all: [ObjectID] = terms.witnesses
            for side in 0..<1 << all.count {
                let reached: [ObjectID] = all.indices.filter { side >> $0 & 1 == 1 }.map { all[$0] }
                var quiet: [ObjectID: Duration] = [:]
                for id in all { quiet[id] = reached.contains(id) ? terms.lease : .seconds(28) }
                #expect(Self.keeps(terms, with: reached) != terms.hasLapsed(quiet: quiet))
            }
        }
    }

    @Test func `a lost quorum stops nothing, and a node that is alone stops`() {
        #expect(Self.keeps(Self.terms(of: "w0", managers: 1, workers: 2), with: ["w1"]))
        #expect(Self.keeps(Self.terms(of: "w0", managers: 3, workers: 2), with: ["w1"]))
        #expect(Self.keeps(Self.terms(of: "w0", managers: 3, workers: 8), with: ["m0", "m1"]))
        #expect(Self.keeps(Self.terms(of: "m0", managers: 1, workers: 8), with: []))
        #expect(Self.keeps(Self.terms(of: "w0", managers: 1, workers: 1), with: []))
        #expect(!Self.keeps(Self.terms(of: "w0", managers: 1, workers: 2), with: []))
        #expect(!Self.keeps(Self.terms(of: "m0", managers: 3, workers: 0), with: []))
    }

    @Test func `a lease counts from the oldest word that it needs`() {
        let times: [ObjectID: Instant] = ["m1": .zero + .seconds(9), "m2": .zero + .seconds(5), "m3": .zero]
        #expect(Self.terms(of: "m0", managers: 5, workers: 0).leaseStart(vouchedAt: times) == .zero + .seconds(5))
    }

    @Test func `a witness answers only for the time since its start and since it has vouched`() {
        var witness = Witness(at: .zero)
        _ = witness.answer(.vouchForMe(sentAt: .zero), from: "a", at: .zero + .seconds(7))
        for (node, seconds) in [("a", 3), ("b", 10)] {
            let answer = witness.answer(.inquiry(about: node, sentAt: .zero), from: "m", at: .zero + .seconds(10))
            #expect(answer == .testimony(about: node, sentAt: .zero, quiet: .seconds(seconds)))
        }
    }

    @Test func `a task starts only with a lease, unless its node needs none`() {
        for (managers, awaitsLease) in [(3, true), (1, false)] {
            var machine = TaskMachine(task: SwarmTask(id: "t"), containerID: "c", hasHealthCheck: false)
            let fence = StorageFence(
                storage: "volume data", terms: Self.terms(of: "m0", managers: managers, workers: 0))
            _ = machine.setFence(fence, at: .zero)
            #expect(machine.awaitsLease == awaitsLease)
        }
    }
}

/// `db` has one replica and a volume on a file server, in a swarm of three nodes.
@Suite struct StorageFenceTests {
    private var swarm = PlacementSwarm(nodes: 3)

    init() throws { try create("db", 1) }

    private mutating func create(_ name: String, _ replicas: UInt64, change: (inout Mount) -> Void = { _ in }) throws {
        var mount = Mount(source: name, target: "/data")
        mount.volumeOptions = VolumeOptions(driverConfig: Driver(name: "local", options: ["type": "nfs"]))
        change(&mount)
        try swarm.create(name, replicas) { [mount] in $0.taskTemplate.containerSpec?.mounts = [mount] }
        review()
    }

    private mutating func review() {
        var keeper = FenceKeeper()
        swarm.commit(keeper.takeActions(for: swarm.store))
        swarm.settle()
    }

    /// The first `witnesses` of the task's have not vouched for its node.
    private mutating func expire(_ task: SwarmTask, after seconds: Int, witnesses: Int) throws {
        let terms: FenceTerms = try #require(task.fence?.terms)
        let now: Instant = .zero + .seconds(seconds)
        var inquiry = Inquiry(sentAt: now)
        for id in terms.witnesses.prefix(witnesses) { inquiry.record(.seconds(60), of: id, askedAt: now, at: now) }
        let found = LeaseLedger(at: .zero).expire(
            on: terms.holder, lastHeard: nil, inquiry: inquiry, swarm.store, at: now, time: swarm.time)
        swarm.commit(found.actions)
        swarm.settle()
    }

    @Test mutating func `only exclusive storage on a server is fenced`() throws {
        try create("shared", 2)
        try create("reader", 1) { $0.readOnly = true }
        try create("local", 1) { $0.volumeOptions = nil }
        try create("bound", 1) { $0 = Mount(type: "bind", source: "/mnt/nas", target: "/data/") }
        try create("slots", 2) { $0.source = "data-{{.Task.Slot}}" }
        let names: [String] = ["db", "shared", "reader", "local", "bound", "slots"]
        #expect(try names.filter { try swarm.task($0).mayHoldLease } == ["db", "slots"])
        try swarm.change(try swarm.task("bound")) {
            $0.status.mounts = [MountFinding(path: "/data", place: .server, source: "/mnt/nas")]
        }
        _ = try swarm.update("db") { $0.mode.replicated?.replicas = 2 }
        review()
        #expect(try swarm.task("bound").mayHoldLease && !swarm.wanted("db").contains(where: \.mayHoldLease))
    }

    @Test mutating func `the successor needs the lease's end and the witnesses' word`() throws {
        let task: SwarmTask = try swarm.task("db")
        try swarm.lose(try #require(task.nodeID))
        try expire(task, after: 27, witnesses: 2)
        try expire(task, after: 1000, witnesses: 1)
        #expect(try swarm.task("db").id == task.id && swarm.task("db").status.reason == .awaitsFence)
        try expire(task, after: 28, witnesses: 2)
        #expect(try swarm.task("db").id != task.id && swarm.store.tasks[task.id]?.status.reason == .fenced)
    }

    @Test(arguments: [false, true]) mutating func `the wait ends when the node returns or is removed`(returns: Bool)
        throws
    {
        let task: SwarmTask = try swarm.task("db")
        let node: ObjectID = try #require(task.nodeID)
        try swarm.lose(node)
        try expire(task, after: 1000, witnesses: 0)
        if returns { try swarm.revive(node) } else { try swarm.removeNode(node) }
        if returns { review() } else { try expire(task, after: 1000, witnesses: 0) }
        #expect(try (swarm.task("db").id == task.id) == returns && swarm.task("db").status.err == nil)
    }

    @Test mutating func `former terms count until the node has confirmed the new ones`() throws {
        swarm.addNode()
        review()
        swarm.addNode()
        review()
        var task: SwarmTask = try swarm.task("db")
        #expect(task.fence?.possibleTerms(given: task.status).map(\.witnesses.count) == [3, 2])
        task.status.fenceNumber = 2
        #expect(task.fence?.possibleTerms(given: task.status).map(\.witnesses.count) == [3])
    }

    @Test mutating func `no task gets a fence while a node of the former release takes part`() throws {
        try swarm.changeNode("n3") { $0.description.engine.engineVersion = "0.5.0" }
        try create("late", 1)
        #expect(try swarm.task("late").fence == nil)
    }
}
