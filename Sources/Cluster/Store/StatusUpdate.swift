package import SwarmCore
package import SwarmModel

/// Turns what agents report into store actions.
package enum StatusUpdate {
    /// The updates that say something new about tasks that exist.
    ///
    /// States only move forward: a report that arrives late or twice changes nothing, and a report of the
    /// same
    /// state is kept only when its words, container or ports differ. The last of several reports of one
    /// task wins.
    /// - Parameter now: the leader's time, by which all delays are counted.
    package static func statusActions(
        _ store: ObjectStore, updates: [(taskID: ObjectID, status: TaskStatus)], at now: Timestamp
    ) -> [StoreAction] {
        var order: [ObjectID] = []
        var changed: [ObjectID: SwarmTask] = [:]
        for (id, reported) in updates {
            guard var task = changed[id] ?? store.tasks[id] else { continue }
            let current = task.status
            if current.isRedirected { continue }
            var status = reported
            // A date still to come, or before the task was made, is by a clock that is hours off: an update that counts
            // its delay from there would wait for hours, or not at all.
            if status.timestamp > now || status.timestamp < task.createdAt { status.timestamp = now }
            if status.state == current.state {
                var repeated = current
                repeated.timestamp = status.timestamp
                if status == repeated || status.timestamp < current.timestamp && current.state.isTerminal { continue }
                // Reports come in order, but their dates need not: a restarted agent takes its date from an older
                // assignment. Dropping its report would keep the task's readiness wrong until it changes again.
                status.timestamp = max(status.timestamp, current.timestamp)
            }
            guard status.state >= current.state else { continue }
            if status.state == .running && task.runningSince == nil { task.runningSince = status.timestamp }
            task.notReadySince = status.isNotReady == true ? task.notReadySince ?? now : nil
            task.status = status
            // A task that was drained for its sidecar takes traffic again.
            if task.isUnrouted == true, status.isReady, task.desiredState <= .complete { task.isUnrouted = nil }
            if current.isNodeUnsuitable {
                // However its container ends, this is why.
                task.status.message = current.message
                task.status.setError(current.err, .nodeUnsuitable)
                if status.state.isTerminal { task.status.state = max(status.state, .rejected) }
            } else if task.isPreempted, status.state == .shutdown {
                task.status.isInterrupted = true
                task.status.setError("preempted by a task of a higher priority", .preempted)
            } else if status.state == .rejected, current.state < .rejected {
                Redirection.apply(to: &task, in: store, at: now)
            }
            if changed[id] == nil { order.append(id) }
            changed[id] = task
        }
        return order.compactMap { changed[$0].map { .update(.task($0)) } }
    }
}
