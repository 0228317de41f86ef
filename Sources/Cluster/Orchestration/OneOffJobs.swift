import Store
import SwarmCore
import SwarmModel

/// What the job of `service run` needs beyond other jobs.
extension Workspace {
    /// Gives the job its service's present lists and quarantine, because it has that service's secrets and rights.
    func followParent(_ job: inout Service) {
        guard let parent = job.spec.options.runOf.flatMap(store.services.named),
            parent.spec.labels?[StackLabel.namespace] == job.spec.labels?[StackLabel.namespace]
        else { return }
        for label in [AllowRule.label, EgressRule.label] { job.spec.labels?[label] = parent.spec.labels?[label] }
        if job.quarantine == nil || job.quarantine?.isInherited == true {
            job.quarantine = parent.quarantine?.inherited
        }
    }

    /// Removes the job of a one-off command whose client has gone.
    mutating func removeIfExpired(_ service: Service) {
        let tasks: [SwarmTask] = store.tasks(ofService: service.id)
        guard tasks.allSatisfy({ $0.isStopped || $0.status.state < .assigned }), service.quarantine == nil,
            let expiry = tasks.map({ $0.status.timestamp + OneOffCommand.retention }).max()
        else { return }
        guard expiry <= now, draft.accepts(.service, service.id) else { return revisit(at: max(expiry, now)) }
        draft.remove(.service, service.id)
    }
}
