import Store
import SwarmModel

/// A task that the leader holds back for an old service, or for another server of its database. Its node does not know
/// why, so its status does not say.
enum WaitingForm {
    /// Nil if the task is shown as it is.
    static func of(_ task: SwarmTask, in store: ObjectStore) -> SwarmTask? {
        guard task.desiredState == .ready, !task.status.state.isTerminal else { return nil }
        var task: SwarmTask = task
        if let wait = VolumeWriters(store).oldService(awaitedBy: task) {
            task.status.setError("waiting " + wait.text, .awaitsOldService)
            return task
        }
        guard let wait = DatabaseWait(of: task, in: store), wait.needsUser(for: task), let text = wait.text(for: task)
        else { return nil }
        task.status.setError("\(TaskStatus.storageWaitPrefix)\(text). \(DatabaseUse.remedy)", .awaitsStorage)
        return task
    }
}
