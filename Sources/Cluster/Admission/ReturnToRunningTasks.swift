package import Store
package import SwarmModel

/// A request that takes a service back to a version whose tasks still run.
///
/// That version was admitted when it was deployed, and an automatic rollback would restore it too. So policies that
/// have come since then give warnings, and do not keep the user on a bad version.
package struct ReturnToRunningTasks {
    /// One of those tasks; nil if the stable version of a canary has none at the moment.
    package let task: SwarmTask?
    /// Whether tasks have to be started again, which must then fit the quota and the swarm's limits.
    package let needsRoom: Bool

    /// `isRollback` says that the new spec comes from the service's history, and not from the client.
    package init?(from old: Service, to new: Service, isRollback: Bool, in store: ObjectStore) {
        let isPrevious: Bool = Self.addsNothing(new.spec, toPreviousOf: old)
        guard !old.spec.isJob, isRollback || isPrevious,
            stackName(in: new.spec.labels) == stackName(in: old.spec.labels)
        else { return nil }
        // A canary keeps the stable version at full size, also while its tasks restart.
        let isAbort: Bool = old.stableSpec != nil && isPrevious
        let tasks: [SwarmTask] = store.tasks(ofService: old.id).filter {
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

    /// Whether a spec has the previous version, and only settings that the service has had.
    private static func addsNothing(_ spec: ServiceSpec, toPreviousOf old: Service) -> Bool {
        guard var previous = old.previousSpec else { return false }
        let count: UInt64 = previous.replicas
        previous.keepAutoscaledCount(of: old.spec)
        return spec.taskTemplate.meansSame(as: previous.taskTemplate) && spec.hasSameNetworks(as: previous)
            && spec.replicas <= max(count, previous.replicas)
            && spec.update.meansSame(as: previous.update) && spec.rollback.meansSame(as: previous.rollback)
            && spec.endpointSpec.canonical?.ports == previous.endpointSpec.canonical?.ports
            && !spec.options.needsNewTasks(for: previous.options)
            && (spec.labels ?? [:]).allSatisfy { previous.labels?[$0] == $1 || old.spec.labels?[$0] == $1 }
    }
}
