import SwarmCore
import SwarmModel

/// Whether a slot gets another task after one has ended; derived from the slot's history alone.
enum RestartDecision {
    /// Whether the policy asks for a replacement of a task that ended by itself.
    ///
    /// The window counts back from the task's end, not from now, so that the answer never changes later.
    static func shouldRestart(_ task: SwarmTask, in slot: Slot, spec: ServiceSpec) -> Bool {
        if task.status.isRedirected { return true }
        var condition = spec.taskTemplate.restartCondition
        if spec.isJob && condition == "any" { condition = "on-failure" }
        if condition == "none" { return false }
        if condition == "on-failure" && task.status.state == .complete { return false }
        let limit = spec.taskTemplate.restartMaxAttempts
        guard limit > 0, task.status.isInterrupted != true else { return true }
        // The policy's own delays do not count: a window no longer than one of them would never hold two attempts.
        let longest = RestartBackoff.longestDelay(spec.taskTemplate, spec.options)
        let delays = longest * Int(min(limit, Reconciler.restartsRememberedMax))
        let start = spec.taskTemplate.restartWindow.map { task.status.timestamp + (Duration.zero - $0 - delays) }
        let restarts = slot.tasks.filter { other in
            other.startAfter != nil && other.spec.meansSame(as: task.spec)
                && start.map { other.createdAt >= $0 } ?? true
                && !other.options.needsNewTasks(for: task.options)
        }
        return UInt64(restarts.count) < limit
    }

    /// Whether the slot's last task ended for good: it counts as filled although nothing runs in it.
    static func isRetired(_ slot: Slot, spec: ServiceSpec) -> Bool {
        guard slot.current.isEmpty, let last = slot.newest else { return false }
        guard [.complete, .failed, .rejected].contains(last.status.state) else { return false }
        // By the policy that it was made with: what a new template makes of it is for the update to do.
        var spec = spec
        (spec.taskTemplate, spec.labels) = (last.spec, last.serviceLabels)
        return !shouldRestart(last, in: slot, spec: spec)
    }
}
