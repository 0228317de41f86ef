import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

extension PlacementSwarm {
    /// The task's node reports what it has seen at one path.
    mutating func find(
        _ place: MountFinding.Place, _ source: String, at path: String = "/data", in task: SwarmTask,
        isWritten: Bool = true, server: Database? = nil
    ) throws {
        var finding = MountFinding(path: path, place: place, source: source)
        finding.isWritten = isWritten
        finding.server = server
        try change(task) { $0.status.mounts = [finding] }
    }

    func claims(_ service: String) -> [[String]] { wanted(service).map { $0.volumeClaims?.map(\.name) ?? [] } }
}

/// `app` runs on n1, and its image has a `VOLUME`.
@Suite struct UnnamedVolumeTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)

    init() throws { try swarm.create("app", 1) }

    @Test mutating func `a written one follows its slot through a crash, an update, a drain and a pause`() throws {
        let first = try swarm.task("app")
        try swarm.find(.unnamed, "abc", in: first)
        #expect(try swarm.task("app").id == first.id && swarm.task("app").volumeClaims?.first?.path == "/data")
        swarm.crash(first)
        swarm.advance(10)
        try swarm.update("app") { $0.taskTemplate.containerSpec?.image = "v2" }
        #expect(swarm.claims("app") == [["abc"]] && swarm.counts("app") == [1, 0, 0])
        try swarm.drain("n1")
        #expect(try swarm.task("app").volumeClaims?.map(\.path) == ["/data"] && swarm.nodes("app") != ["n1"])
        try swarm.update("app") { $0.scale(to: 0) }
        try swarm.update("app") { $0.scale(to: 1) }
        #expect(try swarm.claims("app") == [["abc"]] && swarm.nodes("app") == [swarm.volume("abc").node])
        #expect(try swarm.volume("abc").copy.generation == 2 && swarm.volume("abc").origin != .failover)
    }

    @Test mutating func `one that is first written during a move goes along too`() throws {
        try swarm.create("db", 1) { $0.mount("named") }
        let first = try swarm.task("db")
        swarm.stepResult = nil
        try swarm.drain(try #require(first.nodeID))
        try swarm.find(.unnamed, "late", at: "/rows", in: try #require(swarm.store.tasks[first.id]))
        swarm.stepResult = VolumeStepResult()
        for _ in 0..<4 { swarm.advance(60) }
        #expect(swarm.claims("db") == [["late", "named"]] && swarm.nodes("db") != [first.nodeID])
        #expect(try swarm.volume("late").origin != .failover)
    }

    @Test mutating func `a new mount around it replaces it, and one that it has had does not`() throws {
        func mount(_ name: String) -> (inout ServiceSpec) -> Void {
            { $0.taskTemplate.containerSpec?.mounts = [Mount(source: name, target: "/srv")] }
        }
        try swarm.update("app", mount("first"))
        try swarm.find(.unnamed, "abc", at: "/srv/data", in: swarm.task("app"))
        try swarm.update("app") { $0.taskTemplate.containerSpec?.image = "v2" }
        #expect(swarm.claims("app") == [["abc", "first"]])
        try swarm.update("app", mount("second"))
        #expect(swarm.claims("app") == [["second"]])
    }

    @Test mutating func `replicas that each have their own are named as split`() throws {
        func warnings() throws -> String {
            MountJudge(try swarm.service("app"), in: swarm.store).verdicts().map(\.warnings.description).joined()
        }
        try swarm.find(.unnamed, "abc", in: swarm.task("app"))
        #expect(try !warnings().contains("is split"))
        try swarm.update("app") { $0.scale(to: 2) }
        #expect(try warnings().contains("is split"))
    }

    @Test mutating func `an unwritten one binds nothing`() throws {
        try swarm.find(.unnamed, "abc", in: swarm.task("app"), isWritten: false, server: .redis)
        try swarm.drain("n1")
        #expect(swarm.store.volumes.count == 0 && swarm.counts("app") == [0, 1, 0])
    }

    @Test(arguments: [(Database?.none, true), (.redis, true), (.postgres, false)])
    mutating func `only a database waits for its lost node`(server: Database?, failsOver: Bool) throws {
        try swarm.find(.unnamed, "abc", in: swarm.task("app"), isWritten: failsOver, server: server)
        #expect(swarm.store.dataLeftBehind(on: "n1").isEmpty == failsOver)
        try swarm.lose("n1")
        #expect(try (swarm.task("app").status.state == .running) == failsOver)
    }

    @Test mutating func `a successor that was prepared before the last write is replaced`() throws {
        let old = try swarm.task("app")
        swarm.ignoresStops = true
        try swarm.update("app") { $0.taskTemplate.containerSpec?.image = "v2" }
        try swarm.find(.unnamed, "abc", in: old)
        swarm.ignoresStops = false
        swarm.settle()
        #expect(swarm.claims("app") == [["abc"]] && swarm.counts("app") == [1, 0, 0])
    }

    @Test(arguments: [true, false]) mutating func `it becomes an old copy when its slot ends`(removes: Bool) throws {
        try swarm.update("app") { $0.scale(to: 2) }
        for task in swarm.wanted("app") { try swarm.find(.unnamed, "of-\(task.slot ?? 0)", in: task) }
        if removes {
            try swarm.submit(.removeService(id: swarm.service("app").id))
        } else {
            try swarm.update("app") { $0.scale(to: 1) }
        }
        let released = swarm.store.volumes.all.filter { $0.slot?.isReleased == true }
        try #require(released.count == (removes ? 2 : 1))
        var report = VolumeReport()
        report.held[released[0].name] = .init(released[0].copy, stack: nil)
        let node = try #require(released[0].node)
        let orders = VolumeDispatch(swarm.store).orders(for: node, after: report)
        #expect(orders.outdated == [.init(name: released[0].name, copy: released[0].copy, wasMoved: false)])
        try swarm.submit(.report(node: node, VolumeReport()))
        #expect(swarm.store.volumes[released[0].name] == nil)
    }

    @Test mutating func `one that a new image has filled again takes the place of the former`() throws {
        try swarm.find(.unnamed, "abc", in: swarm.task("app"))
        try swarm.update("app") { $0.taskTemplate.containerSpec?.image = "v2" }
        try swarm.find(.unnamed, "def", in: swarm.task("app"))
        #expect(try swarm.volume("abc").slot?.isReleased == true && swarm.volume("def").slot?.isReleased == false)
        swarm.crash(try swarm.task("app"))
        swarm.advance(10)
        #expect(swarm.claims("app") == [["def"]])
    }

    @Test mutating func `a global service has one on each node`() throws {
        try swarm.create("agent", 1) { $0.mode = ServiceMode(global: GlobalMode()) }
        for task in swarm.wanted("agent") { try swarm.find(.unnamed, "on-\(task.nodeID ?? "-")", in: task) }
        try swarm.update("agent") { $0.taskTemplate.containerSpec?.image = "v2" }
        swarm.advance(60)
        #expect(swarm.wanted("agent").count == 3)
        for task in swarm.wanted("agent") {
            #expect(task.spec.containerSpec?.image == "v2")
            #expect(task.volumeClaims?.map(\.name) == ["on-\(task.nodeID ?? "-")"])
        }
    }
}
