import Store
import SwarmCore
import SwarmModel

/// Dates that are still to come: the clock of the leader that gave them was ahead, and another leads now, or the clock
/// was set right.
extension Workspace {
    /// Dates a service's tasks and its update anew where they lie ahead, in the same order: every delay counts from
    /// such a date, and would last longer by what that clock was wrong.
    /// - Returns: the service as it is then; nil when it must wait for the next plan.
    mutating func redated(_ service: Service) -> Service? {
        let now = self.now
        var ahead: [SwarmTask] = awakeSlots(of: service).tasks.filter { $0.isDated(after: now) }
        ahead.sort { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
        let count = ahead.count
        // A nanosecond apart, what came first still does.
        func moment(_ position: Int) -> Timestamp { now + .nanoseconds(position - count) }
        var service = service
        if let started = service.updateStatus?.startedAt, started > now {
            guard draft.accepts(.service, service.id) else { return nil }
            // What the update has made stays younger than the update.
            service.updateStatus?.startedAt = moment(ahead.firstIndex { $0.createdAt >= started } ?? count)
            draft.put(.service(service))
        }
        for (position, known) in ahead.enumerated() {
            guard draft.accepts(.task, known.id) else { return nil }
            var task = known
            task.createdAt = min(known.createdAt, moment(position))
            task.status.timestamp = min(known.status.timestamp, now)
            task.runningSince = known.runningSince.map { min($0, now) }
            task.updatedAt = min(known.updatedAt, now)
            task.notReadySince = known.notReadySince.map { min($0, now) }
            task.replacement?.endedAt = known.replacement?.endedAt.map { min($0, now) }
            let shift = task.createdAt - known.createdAt
            task.replacement?.deadline = known.replacement?.deadline.map { $0 + shift }
            task.startAfter = known.startAfter.map { min($0, now + known.longestRestartDelay) }
            draft.put(.task(task))
        }
        return service
    }
}

extension SwarmTask {
    /// A task may be due later, but by no more than its restart policy's delay.
    fileprivate func isDated(after now: Timestamp) -> Bool {
        if createdAt > now || status.timestamp > now { return true }
        if let handoverAt, handoverAt > now { return true }
        if let runningSince, runningSince > now { return true }
        if max(updatedAt, notReadySince ?? .zero) > now + SteadyClock.tolerance { return true }
        return startAfter.map { $0 > now && $0 > now + longestRestartDelay } ?? false
    }

    fileprivate var longestRestartDelay: Duration { RestartBackoff.longestDelay(spec, options) }
}
