package import Dispatching
package import SwarmCore
package import SwarmModel

/// Says that a traced change starts or stops a task. Managers send it with assignments, so its keys never change.
package struct TaskTrace: Sendable, Equatable, Codable {
    package var task: ObjectID
    package var service: ObjectID
    /// The `traceparent` of the span under which nodes record their work for the task.
    package var parent: String
    package var isStopping: Bool
}

/// The tasks that belong to a trace. Managers learn them from the log, and all nodes from their assignments.
package struct TracedTasks: Sendable {
    /// The longest time that a task may take to start or stop within its trace.
    static let lifetime: Duration = .seconds(3600)
    /// How long managers still send a task's trace after it has started or stopped, for the balancers.
    static let settleTime: Duration = .seconds(60)

    struct Entry: Sendable {
        let trace: TaskTrace
        let parent: TraceContext
        /// Whether this node's balancers have applied the change. Later changes of the task are not part of the trace.
        var isBalanced = false
    }

    var entries = ExpiringTable<Entry>()

    package init() {}

    /// Ignores a trace that is known already, and a start that arrives after the task's stop.
    package mutating func add(_ trace: TaskTrace, at now: Timestamp) {
        if let known = entries[trace.task], known.trace.isStopping || !trace.isStopping { return }
        guard let parent = TraceContext(traceParent: trace.parent) else { return }
        entries.set(Entry(trace: trace, parent: parent), for: trace.task, until: now + Self.lifetime)
    }

    package mutating func removeExpired(at now: Timestamp) { entries.removeExpired(at: now) }

    /// The parent for the spans of a task's start, or of its stop.
    package func parent(of task: ObjectID, isStopping: Bool) -> TraceContext? {
        entries[task].flatMap { $0.trace.isStopping == isStopping ? $0.parent : nil }
    }

    /// The traces that a node needs with this change: those of its own tasks, and of the endpoints that it balances.
    package func traces(for delta: AssignmentDelta) -> [TaskTrace] {
        guard !entries.isEmpty else { return [] }
        var ids: Set<ObjectID> = Set(delta.endpointChanges.map(\.serviceID))
        for item in delta.changed {
            switch item.key {
            case .task(let id), .endpoints(let id): ids.insert(id)
            case .network, .secret, .config: break
            }
        }
        return entries.values.map(\.trace).filter { ids.contains($0.task) || ids.contains($0.service) }
    }
}
