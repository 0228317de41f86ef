import Store
import SwarmModel

/// A task as a progress display gets it, which is the only user of the filter `_up-to-date`.
///
/// Docker's client reports success once it sees enough running tasks, and shows a task's error beside its bar. So a
/// task that the swarm still waits for appears as starting, with the reason as its error.
enum ProgressForm {
    /// Nil if the task is shown as it is.
    static func of(_ task: SwarmTask, in store: ObjectStore) -> SwarmTask? {
        guard task.desiredState <= .running, task.status.state == .running, let wait = wait(of: task, in: store)
        else { return nil }
        var task: SwarmTask = task
        task.status.state = .starting
        task.status.setError(wait.text, wait.reason)
        return task
    }

    private static func wait(of task: SwarmTask, in store: ObjectStore) -> (text: String?, reason: StatusReason?)? {
        var update: UpdateStatus? { store.services[task.serviceID ?? ""]?.updateStatus }
        if task.isCanary == true, let update, update.describesCanary { return (update.message, update.reason) }
        if task.lackedListener != nil, let update, update.isInProgress {
            return (update.reason == .notListening ? update.message : nil, .notListening)
        }
        guard let seen = task.status.listeners, let first = seen.missing.first else { return nil }
        let routed: Listeners.Port? = seen.missing.first { task.edgePorts?.contains($0.port) == true }
        guard routed != nil && !seen.isOverdue || task.lacksRequiredPorts && update?.isInProgress == true else {
            return nil
        }
        return (seen.isNotable ? seen.problem(of: routed ?? first) : nil, .notListening)
    }
}
