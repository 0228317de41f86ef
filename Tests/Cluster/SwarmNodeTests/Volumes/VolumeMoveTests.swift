import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// `db` of the stack `shop` has the volume `data` on n1.
@Suite struct VolumeMoveTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)

    init() throws {
        try swarm.create("db", 1) { spec in
            spec.mount("data")
            spec.labels = [StackLabel.namespace: "shop"]
        }
    }

    private mutating func finishWork() {
        swarm.stepResult = VolumeStepResult()
        swarm.settle()
    }

    @Test mutating func `a failed final pass starts the task on its drained node, and the move is retried`() throws {
        swarm.ignoresStops = true
        try swarm.drain("n1")
        (swarm.ignoresStops, swarm.stepResult) = (false, VolumeStepResult(error: "no space"))
        swarm.settle()
        #expect(try swarm.counts("db") == [1, 0, 0] && swarm.volume().moveFailure?.target == "n2")
        finishWork()
        swarm.advance(11)
        #expect(try swarm.counts("db") == [0, 0, 1] && swarm.volume().node == "n3")
    }

    @Test mutating func `a spread service takes no protection away, and is restarted on both nodes`() throws {
        try swarm.create("shipper", 3, ["volume.per-node": "true"]) { $0.mount("data") }
        let (before, history) = (swarm.wanted("shipper"), try swarm.volume().history)
        try swarm.submit(.move(volume: "data", to: "n2"))
        let kept = swarm.wanted("shipper").filter { task in before.contains { $0.id == task.id } }
        #expect(kept.map(\.nodeID) == ["n3"] && swarm.counts("shipper") == [0, 2, 1])
        #expect(try swarm.nodes("db") == ["n2"] && swarm.volume().history == history)
        try swarm.lose("n2")
        #expect(try swarm.task("db").volumeWait == .dataLost)
        try swarm.submit(.startEmpty(volume: "data", node: nil))
        #expect(try swarm.volume().history != history)
    }

    @Test(arguments: [(VolumeStepResult.Fault.lasting, 1), (.noRoom, 2), (.interrupted, 3)])
    mutating func `a failure stops the task only as often as another attempt could help`(
        fault: VolumeStepResult.Fault, stops: Int
    ) throws {
        var (failure, count) = (VolumeStepResult(error: "failed"), 0)
        (failure.fault, swarm.stepResult) = (fault, nil)
        try swarm.drain("n1")
        while let move = swarm.store.volumes.activeOperations.first, count < 9 {
            try swarm.finishPhase(of: move, move.phase == .finishing ? failure : VolumeStepResult())
            if move.phase == .finishing { count += 1 }
            swarm.advance(7200)
        }
        #expect(count == stops && swarm.counts("db") == [1, 0, 0])
        finishWork()
        try swarm.submit(.move(volume: "data", to: "n2"))
        #expect(swarm.counts("db") == [0, 1, 0])
    }

    @Test mutating func `a task that stops for a move waits only briefly for its connections`() throws {
        let task = try swarm.task("db")
        swarm.ignoresStops = true
        try swarm.drain("n1")
        #expect(DrainSettings(task).timeout == .seconds(10))
        #expect(swarm.store.tasks[task.id].map { DrainSettings($0).timeout } == .seconds(2))
    }

    @Test mutating func `replicas that share the data wait for it, and follow it`() throws {
        try swarm.create("web", 2) { spec in
            spec.mount("data")
            spec.require("node.hostname==n1")
        }
        try swarm.update("web") { $0.taskTemplate.placement = nil }
        swarm.advance(60)
        swarm.stepResult = nil
        try swarm.drain("n1")
        swarm.advance(30)
        #expect(swarm.counts("web").suffix(2) == [0, 0])
        finishWork()
        swarm.advance(30)
        #expect(swarm.counts("db") == [0, 1, 0] && swarm.counts("web") == [0, 2, 0])
        try swarm.lose("n2")
        #expect(swarm.wanted("web").map(\.volumeWait) == [.dataLost, .dataLost])
    }

    @Test mutating func `scaling up and down does not give lost data up`() throws {
        let copy = try swarm.volume().copy
        try swarm.lose("n1")
        try swarm.update("db") { $0.scale(to: 2) }
        #expect(swarm.wanted("db").map(\.volumeWait) == [.dataLost, .dataLost])
        try swarm.update("db") { $0.labels = ["com.swarmd.volume.per-node": "true"] }
        #expect(try swarm.update("db") { $0.scale(to: 1) }.contains("on n1"))
        #expect(try swarm.task("db").volumeWait == .dataLost && swarm.volume().copy == copy)
        try swarm.revive("n1")
        #expect(swarm.counts("db") == [1, 0, 0])
    }

    @Test mutating func `a move under a paused update keeps the version that runs`() throws {
        let running = try swarm.task("db").spec
        swarm.images["missing:latest"] = .rejected
        try swarm.update("db") { $0.taskTemplate.containerSpec?.image = "missing:latest" }
        #expect(try swarm.service("db").updateStatus?.isPaused == true)
        try swarm.drain("n1")
        #expect(try swarm.counts("db") == [0, 1, 0] && swarm.task("db").spec == running)
    }

    @Test mutating func `two services that are placed in one plan claim the same new copy`() throws {
        for node in ["n1", "n2", "n3"] { try swarm.changeNode(node) { $0.spec.availability = "pause" } }
        for (name, other) in [("first", "n2"), ("second", "n3")] {
            try swarm.create(name, 1) { spec in
                spec.mount("new")
                spec.require("node.hostname!=\(other)")
            }
        }
        var store = swarm.store
        let active: [StoreAction] = store.nodes.sorted.map { known in
            var node = known
            node.spec.availability = "active"
            return .update(.node(node))
        }
        _ = store.apply(Transaction(actions: active, time: .zero), at: store.index + 1)
        _ = store.apply(Transaction(actions: Planner.schedule(store, at: .zero), time: .zero), at: store.index + 1)
        let claims = store.tasks.sorted.flatMap { $0.volumeClaims ?? [] }.filter { $0.name == "new" }
        #expect(!claims.isEmpty && claims.allSatisfy { $0.copy == store.volumes["new"]?.copy })
    }

    @Test mutating func `one slot of a service moves at a time`() throws {
        for node in ["n2", "n3"] { try swarm.changeNode(node) { $0.spec.availability = "pause" } }
        try swarm.create("shards", 2) { $0.mount("shard-{{.Task.Slot}}") }
        try swarm.update("db") { $0.scale(to: 0) }
        try swarm.changeNode("n2") { $0.spec.availability = "active" }
        swarm.outcomes["n2"] = .starting
        try swarm.drain("n1")
        #expect(swarm.nodes("shards") == ["n2", "n1"] && swarm.store.volumes.activeOperations.isEmpty)
        try swarm.change(try swarm.task("shards")) { $0.status.state = .running }
        #expect(swarm.nodes("shards") == ["n2", "n2"])
    }

    @Test mutating func `a volume that a task gains during a move is moved too`() throws {
        try swarm.create("former", 1) { spec in
            spec.mount("logs")
            spec.require("node.hostname==n3")
        }
        try swarm.submit(.removeService(id: try swarm.service("former").id))
        swarm.stepResult = nil
        try swarm.submit(.move(volume: "data", to: "n2"))
        try swarm.update("db") { $0.mount("data", "logs") }
        finishWork()
        swarm.advance(60)
        let origins: [VolumeOrigin?] = try #require(try swarm.task("db").volumeClaims).map(\.origin)
        #expect(origins.count == 2 && !origins.contains(.failover) && swarm.counts("db").contains(1))
    }

    @Test mutating func `a moved copy may expire only while its data has not been given up`() throws {
        var report = VolumeReport()
        report.expired = ["data"]
        try swarm.drain("n1")
        #expect(VolumeDispatch(swarm.store).orders(for: "n1", after: report).deletable == ["data"])
        try swarm.lose("n2")
        try swarm.submit(.startEmpty(volume: "data", node: nil))
        #expect(swarm.counts("db") == [0, 0, 1])
        #expect(VolumeDispatch(swarm.store).orders(for: "n1", after: report).deletable.isEmpty)
    }

    @Test(arguments: [
        VolumeCommand.move(volume: "data", to: "n2"), .backup(volume: "data", target: nil, mode: nil, command: nil),
        .restore(volume: "data", from: .init(volume: "data", oldCopy: "1"), node: nil, stack: "shop"),
        .startEmpty(volume: "data", node: nil), .adopt(volume: "data", node: "n2", stack: "shop"),
        .confirmRetention(volume: "data"),
        .restoreAll([.init(.init(volume: "data", oldCopy: "1"), node: nil)], stack: "shop"),
        .verify(
            .init(volume: "data", target: "vault", snapshot: "1"), node: nil, command: nil, timeoutNanoseconds: nil),
        .track(volume: "more", node: "n2", stack: "shop"),
        .verify(
            .init(volume: "data", target: "vault", snapshot: "1"), node: nil, command: "true", timeoutNanoseconds: nil),
    ])
    mutating func `a command needs its role in the volume's stack`(command: VolumeCommand) throws {
        let target = BackupTarget(address: "rest:https://backups.example/swarm", password: "secret")
        try swarm.submit(.resource(.create(try CustomResourceSpec(name: "vault", target))))
        try swarm.update("db") { $0.scale(to: 0) }
        let needed: Role =
            switch command {
            case .backup(_, _, _, nil, _), .verify(_, _, nil, _), .restore, .restoreAll: .deployer
            default: .operator
            }
        for (role, stack) in [
            (needed == .operator ? Role.deployer : .viewer, "shop"), (.operator, "blog"), (needed, "shop"),
        ] {
            swarm.principal = Principal(.tcp(address: "client"), role: role, stacks: [stack])
            let isAccepted: Bool = swarm.refusal { try $0.submit(command) } == "accepted"
            #expect(isAccepted == (role == needed && stack == "shop"))
        }
    }

    @Test mutating func `cancels, the swarm's policy and reports have limits of their own`() throws {
        swarm.stepResult = nil
        try swarm.submit(.move(volume: "data", to: "n2"))
        let cancel = VolumeCommand.cancel(operation: try #require(swarm.store.volumes.activeOperations.first).id)
        let cases: [(VolumeCommand, Role, [String]?, String)] = [
            (cancel, .operator, ["blog"], "not found"), (cancel, .operator, ["shop"], "accepted"),
            (.setLossPolicy(.startEmpty), .operator, nil, "admin"), (.setLossPolicy(.wait), .admin, ["shop"], "admin"),
            (.setLossPolicy(.startEmpty), .admin, nil, "accepted"),
            (.report(node: "n1", VolumeReport()), .admin, nil, "only nodes"),
        ]
        for (command, role, stacks, text) in cases {
            swarm.principal = Principal(.tcp(address: "client"), role: role, stacks: stacks)
            #expect(swarm.refusal { try $0.submit(command) }.contains(text))
        }
        #expect(swarm.nodes("db") == ["n1"])
    }
}
