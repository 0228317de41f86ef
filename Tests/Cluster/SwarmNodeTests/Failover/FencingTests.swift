import Dispatching
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// `db` is fenced, has two volumes on n1, and restores a backup of at most an hour.
@Suite struct FencingTests {
    private var swarm = PlacementSwarm(nodes: 2, onLoss: .startEmpty)
    private var ledger = LeaseLedger(at: .zero)
    private var operations: [VolumeOperation] { swarm.store.volumes.activeOperations }

    init() throws {
        swarm.stepResult = nil
        try swarm.addTarget()
        try swarm.create("db", 1, ["fence.after": "20s", "volume.on-loss": "restore", "volume.max-age": "1h"]) {
            $0.mount("data", "wal")
        }
        try swarm.submit(.backup(volume: "data", target: "vault", mode: nil, command: nil, usesStaging: nil))
        var result = VolumeStepResult()
        for name in ["data", "wal"] { result.snapshots[name] = .init(id: "s-" + name, bytes: 1) }
        try swarm.finishPhase(of: try #require(operations.first), result)
    }

    private mutating func expire(on node: ObjectID = "n1", after seconds: Int = 1000) throws {
        let found = ledger.expire(
            on: node, lastHeard: nil, swarm.store, at: .zero + .seconds(seconds), time: swarm.time)
        for case .update(.task(let task)) in found.actions { try swarm.change(task) { $0.status = task.status } }
    }

    private mutating func renew(after seconds: Int) -> [ObjectID] {
        let session = SessionID(leader: LeaderClaim(epoch: 0, term: 1, nodeID: "n2"), number: 1)
        ledger.receive(LeaseRequest(session: session, sentAt: .zero), from: "n1")
        ledger.beginRound(ticket: 1)
        let answer = ledger.finishRound(swarm.store, at: .zero + .seconds(seconds)).first?.message
        return if case .leasesRenewed(_, let tasks)? = answer { tasks } else { [] }
    }

    @Test mutating func `a task stays until its last lease is surely over, and gets no other one then`() throws {
        let task = try swarm.task("db")
        #expect(renew(after: 100) == [task.id])
        try swarm.lose("n1")
        try expire(after: 122)
        #expect(try swarm.task("db").id == task.id && operations.isEmpty)
        try expire(after: 123)
        #expect(swarm.store.tasks[task.id]?.status.reason == .fenced)
        #expect(renew(after: 124).isEmpty)
    }

    @Test(arguments: [false, true]) mutating func `removing the node or the service ends no lease`(recreates: Bool)
        throws
    {
        try swarm.create("solo", 1, ["fence.after": "20s"])
        let node = try #require(try swarm.task("solo").nodeID)
        try swarm.removeNode(node)
        if recreates {
            try swarm.submit(.removeService(id: try swarm.service("solo").id))
            try swarm.create("solo", 1, ["fence.after": "20s"])
        }
        swarm.advance(1000)
        #expect(swarm.counts("solo") == [0])
        try expire(on: node)
        #expect(swarm.counts("solo") == [1])
    }

    @Test mutating func `the volumes come back together from the newest backup, also a second time`() throws {
        for (lost, next) in [("n1", "n2"), ("n2", "n1")] {
            try swarm.revive(next)
            try swarm.lose(lost)
            try expire(on: lost)
            #expect(Set(operations.map(\.restore?.snapshot)) == ["s-data", "s-wal"])
            for operation in operations { try swarm.finishPhase(of: operation) }
            #expect(try swarm.nodes("db") == [next] && swarm.volume().movedCopies.isEmpty)
        }
    }

    @Test mutating func `a restore that lacks room is tried again, on another node`() throws {
        try swarm.lose("n1")
        try expire()
        var result = VolumeStepResult(error: "full")
        result.fault = .noRoom
        try swarm.finishPhase(of: try #require(operations.first), result)
        swarm.addNode()
        #expect(operations.isEmpty)
        swarm.advance(31)
        #expect(operations.map(\.node) == ["n3", "n3"])
    }

    @Test mutating func `a delay that outlasts the backup gives a warning`() throws {
        #expect(try swarm.update("db") { $0.set("reschedule.after", "2h") }.contains("prevents the restore"))
    }

    @Test mutating func `a node that returns during the restore keeps its newer data`() throws {
        let copy = try swarm.volume().copy
        try swarm.lose("n1")
        try expire()
        try swarm.revive("n1")
        #expect(try operations.isEmpty && swarm.nodes("db") == ["n1"] && swarm.volume().copy == copy)
    }

    @Test mutating func `the task waits, and says why, if the backup is too old or its restore fails`() throws {
        swarm.advance(3601)
        try swarm.lose("n1")
        try expire()
        #expect(try operations.isEmpty && swarm.task("db").status.err?.contains("older than volume.max-age") == true)
        try swarm.update("db") { $0.set("volume.max-age", "2h") }
        try swarm.finishPhase(of: try #require(operations.first), VolumeStepResult(error: "damaged"))
        swarm.advance(600)
        #expect(try operations.isEmpty && swarm.task("db").status.err?.contains("damaged") == true)
        try swarm.revive("n1")
        #expect(try swarm.nodes("db") == ["n1"] && swarm.volume().hasRestoreFailed == nil)
    }
}
