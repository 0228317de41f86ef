import Admission
import Store
import SwarmCore
import SwarmModel

/// What the job of `service run` needs beyond other jobs.
extension Workspace {
    /// Gives the job its service's present lists, protections and quarantine, because it has that service's secrets,
    /// rights and data. It has that service's priority too, as far as any caller of the stack may use it.
    func followParent(_ job: inout Service) {
        let parent: Service? = store.parent(of: job.spec)
        let limit: Int = PolicySet(store).policy(of: job.spec.labels?[StackLabel.namespace]).maxPriority ?? 0
        let priority: Int = min(store.priority(of: parent?.spec ?? job.spec), limit)
        job.spec.labels?[TaskPriority.label] = priority == 0 ? nil : String(priority)
        guard let parent else { return }
        let fence: String = ServiceOptionTable.prefix + "fence.after"
        for label in [AllowRule.label, EgressRule.label, SingleWriterOption.label, fence] {
            job.spec.labels?[label] = parent.spec.labels?[label]
        }
        if job.imposedRules?.egressQuarantine.map({ $0.isInherited == true }) ?? true {
            job.editImposedRules { $0.egressQuarantine = parent.imposedRules?.egressQuarantine?.inherited }
            PolicySet(store).imposeRules(on: &job)
        }
        job.editImposedRules { $0.limitsFailover = parent.imposedRules?.limitsFailover }
        job.editImposedRules { $0.closesMetadata = parent.imposedRules?.closesMetadata }
        if job.quarantine == nil || job.quarantine?.isInherited == true {
            job.quarantine = parent.quarantine?.inherited
        }
    }

    /// Removes the job of a one-off command whose client has gone.
    mutating func removeIfExpired(_ service: Service) {
        let tasks: [SwarmTask] = store.tasks(ofService: service.id)
        guard tasks.allSatisfy({ $0.isStopped || $0.status.state < .assigned }), service.quarantine == nil,
            let end = tasks.map(\.status.timestamp).max()
        else { return }
        let expiry: Timestamp =
            store.settled.clock.start(of: OneOffCommand.retention, dated: end) + OneOffCommand.retention
        guard expiry <= now, draft.accepts(.service, service.id) else { return revisit(at: max(expiry, now)) }
        draft.remove(.service, service.id)
    }
}
