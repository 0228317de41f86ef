import Consensus
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import Simulation

/// Checkers that no planted fault reaches, because others speak before them.
@Suite struct CheckerTests {
    private var checker = Checker()
    private var store = ObjectStore()

    private mutating func apply(_ action: StoreAction) throws(Violation) {
        let commit = store.apply(Transaction(actions: [action], time: Timestamp(nanoseconds: 0)), at: store.index + 1)
        _ = try checker.advance(store, by: 0, through: [commit])
    }

    private mutating func put(_ state: TaskState, desired: TaskState = .running) throws(Violation) {
        let known = store.tasks["t1"]
        var task = known ?? SwarmTask(id: "t1")
        (task.status.state, task.desiredState) = (state, desired)
        try apply(known == nil ? .create(.task(task)) : .update(.task(task)))
    }

    @Test mutating func `a task that goes back is noticed`() throws {
        try put(.preparing)
        try put(.running)
        let before = self
        #expect(throws: Violation.self) { try put(.starting) }
        self = before
        try put(.running, desired: .shutdown)
        #expect(throws: Violation.self) { try put(.running) }
    }

    @Test mutating func `logs that agree in an index and its term and differ up to there are noticed`() throws {
        func check(_ terms: [Term], last payload: UInt8 = 0, epoch: UInt64 = 0) throws(Violation) {
            var (node, batch) = (SimulatedNode(index: 0), LogBatch(sequence: 1))
            batch.entries = zip(1..., terms).map { Entry(term: $1, index: $0, kind: .command, payload: [0]) }
            batch.entries[terms.count - 1].payload = [payload]
            node.epoch = epoch
            node.write(batch)
            try checker.checkLog(of: node, from: node.firstUnchecked ?? .max)
        }
        try check([1, 1, 3])
        try check([1, 2])
        try check([1, 2, 3], epoch: 1)
        #expect(throws: Violation.self) { try check([1, 1, 3], last: 1) }
        #expect(throws: Violation.self) { try check([1, 2, 3]) }
    }

    @Test mutating func `an acknowledged service that is lost is noticed, and one that comes back`() throws {
        var clients = Clients()
        try apply(.create(.service(Service(id: "s1", spec: ServiceSpec(name: "web")))))
        let creation = clients.begin(.create(name: "web"), at: 0)
        try clients.answered(creation, by: 0, .success(.created("s1")), checker)
        try checker.checkAcknowledged(clients)
        let kept = store
        try apply(.remove(.service, "s1"))
        #expect(throws: Violation.self) { try checker.checkAcknowledged(clients) }
        let removal = clients.begin(.remove("s1"), at: 0)
        try clients.answered(removal, by: 0, .success(.done), checker)
        try checker.checkAcknowledged(clients)
        checker.truth = kept
        #expect(throws: Violation.self) { try checker.checkAcknowledged(clients) }
    }
}
