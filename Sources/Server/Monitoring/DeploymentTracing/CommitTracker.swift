package import Store
package import SwarmCore
import SwarmModel
import SwarmNode
import Tracing

/// Follows traced changes through a manager's commits, and assembles the spans of the leader's work.
///
/// Every manager runs one and derives the same span IDs, so a new leader continues the traces of the old one.
package struct CommitTracker: Sendable {
    /// A traced task that does not run yet.
    private struct Start: Sendable {
        let commit: TraceContext
        let plannedAt: Timestamp
        var assignedAt: Timestamp?
        var wasUnschedulable = false
    }

    private var changes = ExpiringTable<ServiceChange>()
    private var starts = ExpiringTable<Start>()

    package init() {}

    /// Returns the spans that end with this commit, and adds the tasks that it starts or stops to `tasks`.
    package mutating func apply(
        _ commit: Commit, store: @autoclosure () -> ObjectStore, at now: Timestamp, tasks: inout TracedTasks
    ) -> [SpanRecord] {
        changes.removeExpired(at: now)
        starts.removeExpired(at: now)
        var spans: [SpanRecord] = []
        if let span = applyRequest(commit, store, at: now) { spans.append(span) }
        guard !changes.isEmpty || !starts.isEmpty || !tasks.entries.isEmpty else { return spans }
        for change in commit.changes {
            guard case .task(let task)? = change.after ?? change.before, let service = task.serviceID else { continue }
            if case .task(let old)? = change.before {
                if change.after != nil { claimStop(from: old, to: task, service, commit.time, &tasks) }
            } else {
                claimStart(of: task, service, commit.time)
            }
            if change.after == nil { starts.remove(task.id) }
            spans += followStart(of: task, service, at: now, &tasks)
            let isSettled = task.status.state == .running && task.desiredState <= .complete
            if isSettled || task.status.state.isTerminal || change.after == nil {
                tasks.entries.shorten(task.id, to: now + TracedTasks.settleTime)
            }
        }
        return spans
    }

    /// Returns the commit's span, if a traced request caused it.
    private mutating func applyRequest(_ commit: Commit, _ store: () -> ObjectStore, at now: Timestamp) -> SpanRecord? {
        guard let author = try? commit.author?.decode(ChangeAuthor.self).value else { return nil }
        let parent = author.traceParent.flatMap(TraceContext.init(traceParent:))
        let context = parent?.child("commit")
        var attributes: SpanAttributes = ["swarm.log.index": .int64(Int64(clamping: commit.index))]
        for change in commit.changes {
            let (old, new) = (Self.service(change.before), Self.service(change.after))
            guard let service = new ?? old else { continue }
            // The service's next tasks belong to this request, even if it is not traced.
            changes.remove(service.id)
            guard let context else { continue }
            let traced = ServiceChange(from: old, to: new, at: commit.time, commit: context, store: store())
            changes.set(traced, for: service.id, until: commit.time + ServiceChange.idleTimeout)
            attributes["swarm.service.id"] = service.id
            attributes["swarm.service.name"] = service.spec.name
        }
        guard let context else { return nil }
        return SpanRecord("commit", context, parent: parent, from: commit.time, to: now, attributes: attributes)
    }

    private mutating func claimStart(of task: SwarmTask, _ service: ObjectID, _ time: Timestamp) {
        guard var change = changes[service], change.claimStart(of: task) else { return }
        changes.set(change, for: service, until: time + ServiceChange.idleTimeout)
        // The first status has the time at which the planner began.
        let start = Start(commit: change.commit, plannedAt: min(task.status.timestamp, time))
        starts.set(start, for: task.id, until: time + TracedTasks.lifetime)
    }

    private mutating func claimStop(
        from old: SwarmTask, to task: SwarmTask, _ service: ObjectID, _ time: Timestamp, _ tasks: inout TracedTasks
    ) {
        guard old.desiredState <= .complete, task.desiredState >= .shutdown, !task.status.state.isTerminal,
            var change = changes[service], change.claimStop(of: task)
        else { return }
        changes.set(change, for: service, until: time + ServiceChange.idleTimeout)
        let trace = TaskTrace(task: task.id, service: service, parent: change.commit.traceParent, isStopping: true)
        tasks.add(trace, at: time)
    }

    private mutating func followStart(
        of task: SwarmTask, _ service: ObjectID, at now: Timestamp, _ tasks: inout TracedTasks
    ) -> [SpanRecord] {
        guard var start = starts[task.id] else { return [] }
        let (state, schedule) = (task.status.state, start.commit.child(task.id))
        func span(_ name: String, _ own: TraceContext, _ parent: TraceContext, _ from: Timestamp, error: String?)
            -> [SpanRecord]
        {
            [SpanRecord(name, own, parent: parent, from: from, to: now, attributes: task.spanAttributes, error: error)]
        }
        if state >= .running {
            starts.remove(task.id)
            guard let assignedAt = start.assignedAt, state != .shutdown else { return [] }
            return span("wait until running", schedule.child("run"), schedule, assignedAt, error: Self.failure(task))
        }
        if state >= .assigned, start.assignedAt == nil {
            start.assignedAt = now
            starts.update(task.id, to: start)
            let trace = TaskTrace(task: task.id, service: service, parent: schedule.traceParent, isStopping: false)
            tasks.add(trace, at: now)
            return span("schedule", schedule, start.commit, start.plannedAt, error: nil)
        }
        guard state < .assigned, !start.wasUnschedulable, let reason = task.status.err else { return [] }
        start.wasUnschedulable = true
        starts.update(task.id, to: start)
        return span("schedule", schedule.child("pending"), start.commit, start.plannedAt, error: reason)
    }

    /// Leaves out the task's own error, which may quote the output of its health check.
    private static func failure(_ task: SwarmTask) -> String? {
        guard task.status.state > .complete else { return nil }
        let code = task.status.containerStatus?.exitCode ?? 0
        return "the task ended in state \(task.status.state.name)" + (code == 0 ? "" : " with exit code \(code)")
    }

    private static func service(_ object: StoreObject?) -> Service? {
        if case .service(let service)? = object { service } else { nil }
    }
}
