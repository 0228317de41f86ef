package import Store
package import SwarmModel

extension ObjectStore {
    /// The counts that `service ls` shows. One pass over the service's own tasks, none of which is copied.
    package func status(of service: Service) -> ServiceStatus {
        let iteration = service.jobStatus?.jobIteration
        var (running, completed, wanted, unfinished) = (0, 0, 0, 0)
        forEachTask(ofService: service.id) { task in
            let state = task.status.state
            let isAtWork = task.desiredState == .complete ? state == .running : task.isServing
            if isAtWork, nodes[task.nodeID ?? ""]?.status.state != "down" { running += 1 }
            if task.desiredState <= .running { wanted += 1 }
            guard task.jobIteration == iteration else { return }
            if state == .complete { completed += 1 }
            if task.desiredState <= .complete, !state.isTerminal { unfinished += 1 }
        }
        let desired =
            if service.spec.mode.global != nil {
                wanted
            } else if service.spec.mode.globalJob != nil {
                // As Docker counts: what is done is no longer wanted.
                unfinished
            } else if service.spec.isJob {
                Int(clamping: service.spec.maxConcurrent)
            } else {
                Int(clamping: replicas(of: service.spec))
            }
        return ServiceStatus(
            runningTasks: UInt64(running), desiredTasks: UInt64(desired),
            completedTasks: UInt64(service.spec.isJob ? completed : 0))
    }
}
