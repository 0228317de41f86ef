import Dispatching
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing
import Tracing

@testable import Monitoring

@Suite struct CommitTrackerTests {
    /// A manager's store and tracker. Each commit takes a second.
    private struct Manager {
        var store = ObjectStore()
        var tracker = CommitTracker()
        var tasks = TracedTasks()
        var now = Timestamp(nanoseconds: 0)

        @discardableResult
        mutating func commit(_ actions: [StoreAction], author: ChangeAuthor? = nil) throws -> [SpanRecord] {
            var transaction = Transaction(actions: actions, time: now)
            transaction.author = try author.map { try PackedValue($0) }
            let commit = store.apply(transaction, at: store.index + 1)
            try #require(commit.rejected.isEmpty)
            now = now + .seconds(1)
            return tracker.apply(commit, store: store, at: now, tasks: &tasks)
        }

        /// Creates or updates the service `web`.
        @discardableResult
        mutating func request(_ parent: TraceContext?, _ edit: (inout ServiceSpec) -> Void = { _ in }) throws
            -> [SpanRecord]
        {
            var author = ChangeAuthor(.daemon, nodeID: "n", hostname: "node", epoch: 0)
            author.traceParent = parent?.traceParent
            var service = store.services["s"] ?? Service(id: "s")
            service.spec.name = "web"
            edit(&service.spec)
            return try commit(
                [store.services.contains("s") ? .update(.service(service)) : .create(.service(service))], author: author
            )
        }

        mutating func plan(_ id: ObjectID, slot: Int, state: TaskState = .assigned, error: String? = nil) throws
            -> [SpanRecord]
        {
            var task = SwarmTask(id: id)
            (task.serviceID, task.slot, task.desiredState) = ("s", slot, .running)
            task.status = TaskStatus(timestamp: now, state: state, err: error)
            return try commit([.create(.task(task))])
        }

        @discardableResult
        mutating func edit(_ id: ObjectID, _ change: (inout SwarmTask) -> Void) throws -> [SpanRecord] {
            var task = try #require(store.tasks[id])
            change(&task)
            return try commit([.update(.task(task))])
        }
    }

    private let first = TraceContext(traceID: 1, spanID: 10, isSampled: true)
    private let second = TraceContext(traceID: 2, spanID: 20, isSampled: true)

    @Test func `a new service's commit, scheduling and start form a chain`() throws {
        var manager = Manager()
        let spans =
            try manager.request(first) + manager.plan("a", slot: 1)
            + manager.edit("a") { $0.status.state = .running }
        try #require(spans.map(\.name) == ["commit", "schedule", "wait until running"])
        #expect(spans.map(\.parentID) == [10, spans[0].context.spanID, spans[1].context.spanID])
        #expect(spans.map(\.start.seconds) == [0, 1, 2] && spans.map(\.end.seconds) == [1, 2, 3])
        #expect(spans.allSatisfy { $0.context.traceID == 1 && $0.status == nil })
        #expect(manager.tasks.parent(of: "a", isStopping: false) == spans[1].context)
    }

    @Test func `a restart is not part of the trace`() throws {
        var manager = Manager()
        try manager.request(first)
        _ = try manager.plan("a", slot: 1)
        #expect(try manager.plan("b", slot: 1).isEmpty)
        #expect(manager.tasks.parent(of: "b", isStopping: false) == nil)
    }

    @Test func `a trace ends after a long pause, and with the next request`() throws {
        var manager = Manager()
        try manager.request(first)
        manager.now = manager.now + ServiceChange.idleTimeout
        #expect(try manager.plan("a", slot: 1).isEmpty)
        try manager.request(second)
        #expect(try manager.request(nil).isEmpty)
        #expect(try manager.plan("b", slot: 2).isEmpty)
    }

    @Test func `scaling traces only the slots that it adds or removes`() throws {
        var manager = Manager()
        try manager.request(nil)
        _ = try manager.plan("a", slot: 1) + manager.plan("b", slot: 2)
        let commit = try manager.request(second).first?.context
        #expect(try manager.plan("restart", slot: 1).isEmpty)
        #expect(try manager.plan("c", slot: 3).map(\.context.traceID) == [2])
        try manager.edit("a") { $0.desiredState = .shutdown }
        try manager.edit("b") { $0.desiredState = .remove }
        #expect(["a", "b"].map { manager.tasks.parent(of: $0, isStopping: true) } == [nil, commit])
    }

    @Test func `an update traces the old task's stop and its replacement`() throws {
        var manager = Manager()
        try manager.request(first)
        _ = try manager.plan("a", slot: 1)
        let commit = try #require(try manager.request(second) { $0.taskTemplate.forceUpdate = 1 }.first).context
        try manager.edit("a") { $0.desiredState = .shutdown }
        #expect(try manager.plan("b", slot: 1).map(\.parentID) == [commit.spanID])
        #expect(manager.tasks.parent(of: "a", isStopping: true) == commit)
    }

    @Test func `a large service has a bounded number of spans`() throws {
        var manager = Manager()
        try manager.request(first)
        let spans = try (1...1000).flatMap { try manager.plan("t\($0)", slot: $0) }
        #expect(spans.count == ServiceChange.tasksMax)
        let endpoints = AssignmentItem.endpoints(ServiceEndpoints(id: "s", name: "web", isRoundRobin: false))
        #expect(manager.tasks.traces(for: AssignmentDelta(changed: [endpoints])).count == ServiceChange.tasksMax)
        manager.tasks.removeExpired(at: manager.now + TracedTasks.lifetime)
        #expect(manager.tasks.traces(for: AssignmentDelta(changed: [endpoints])) == [])
    }

    @Test func `a task without a node has one failed span, and another when it gets one`() throws {
        var manager = Manager()
        try manager.request(first)
        let pending = try manager.plan("a", slot: 1, state: .pending, error: "no suitable node")
        #expect(pending.map(\.status) == [SpanStatus(code: .error, message: "no suitable node")])
        #expect(try manager.edit("a") { $0.status.err = "another reason" }.isEmpty)
        let assigned = try manager.edit("a") { $0.status = TaskStatus(state: .assigned) }
        #expect(assigned.map(\.status) == [nil] && assigned.first?.context != pending.first?.context)
    }

    @Test func `a failed task's span has its exit code but not its error text`() throws {
        var manager = Manager()
        try manager.request(first)
        _ = try manager.plan("a", slot: 1)
        let spans = try manager.edit("a") {
            $0.status = TaskStatus(state: .failed, err: "health output", containerStatus: ContainerStatus(exitCode: 3))
        }
        #expect(spans.map(\.status?.message) == ["the task ended in state failed with exit code 3"])
    }

    @Test func `an error loses the spec's values and registry login`() {
        var container = ContainerSpec()
        (container.image, container.env) = ("me:hunter2@registry/app", ["KEY=swordfish"])
        var spec = TaskSpec()
        spec.containerSpec = container
        #expect(Redaction.error("me:hunter2@registry/app: swordfish", of: [spec]) == "[hidden]@registry/app: [hidden]")
    }

    @Test func `a full table discards the entries that expire first`() {
        var table = ExpiringTable<Int>()
        let capacity = ExpiringTable<Int>.capacity
        for number in 0...capacity { table.set(number, for: "\(number)", until: Timestamp(nanoseconds: Int64(number))) }
        #expect(table.values.sorted() == Array(capacity / 4...capacity))
    }
}
