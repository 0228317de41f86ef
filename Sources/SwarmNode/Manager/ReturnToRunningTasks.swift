import Store
import SwarmModel

/// A request that takes a service back to a version whose tasks still run.
///
/// That version was admitted when it was deployed, and an automatic rollback would restore it too. So policies that
/// have come since then give warnings, and do not keep the user on a bad version.
struct ReturnToRunningTasks {
    /// One of those tasks; nil if the stable version of a canary has none at the moment.
    let task: SwarmTask?
    /// Whether tasks have to be started again, which must then fit the quota and the swarm's limits.
    let needsRoom: Bool

    init?(_ request: ControlRequest, _ actions: [StoreAction], in store: ObjectStore) {
        guard case .updateService(let id, _, _, let options) = request, let old = store.services[id], !old.spec.isJob,
            case .update(.service(let new)) = actions.first,
            options.rollback || options.revision != nil || new.spec == old.previousSpec,
            new.spec.labels?[StackLabel.namespace] == old.spec.labels?[StackLabel.namespace]
        else { return nil }
        // A canary keeps the stable version at full size, also while its tasks restart.
        let isAbort: Bool = old.stableSpec != nil && (options.rollback || new.spec == old.stableSpec)
        let tasks: [SwarmTask] = store.tasks(ofService: id).filter {
            $0.desiredState <= .running && $0.isCanary != true
        }
        let running: [SwarmTask] = tasks.filter { task in
            let node: Node? = store.nodes[task.nodeID ?? ""]
            return task.status.state == .running && task.quarantine == nil && task.isUpToDate(with: new, on: node)
                && !task.isUpToDate(with: old, on: node)
        }
        guard isAbort || !running.isEmpty && new.spec.replicas <= max(old.spec.replicas, UInt64(running.count))
        else { return nil }
        let slots: Int = new.spec.isGlobal ? Set(tasks.map(\.nodeID)).count : Int(clamping: new.spec.replicas)
        (task, needsRoom) = (running.first, !isAbort && running.count < slots)
    }
}
