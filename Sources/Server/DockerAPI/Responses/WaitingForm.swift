import Store
import SwarmModel

/// A task that the leader holds back for an old service. Its node does not know why, so its status does not say.
enum WaitingForm {
    /// Nil if the task is shown as it is.
    static func of(_ task: SwarmTask, in store: ObjectStore) -> SwarmTask? {
        guard let wait = VolumeWriters(store).oldService(awaitedBy: task) else { return nil }
        var task: SwarmTask = task
        task.status.setError("waiting " + wait.text, .awaitsOldService)
        return task
    }
}
