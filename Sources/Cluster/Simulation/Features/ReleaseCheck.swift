import Store
import SwarmCore
import SwarmModel

/// A version gets no task before its release command has succeeded, and a service's commands never run side by side.
enum ReleaseCheck {
    /// For a plan.
    static func check(_ service: Service, from before: ObjectStore, to after: ObjectStore) throws(Violation) {
        let name: String = service.spec.name
        guard let old = before.services[service.id], let pending = old.pendingRelease else { return }
        let release: TaskSpec = old.spec.taskTemplate
        let hasSucceeded: Bool =
            pending.jobID.map(before.tasks(ofService:))?.contains { $0.status.state == .complete } == true
        let isStarted: Bool =
            service.pendingRelease == nil && service.spec.taskTemplate.isSameRelease(as: release)
            || after.tasks(ofService: service.id).contains {
                !before.tasks.contains($0.id) && $0.spec.isSameRelease(as: release)
            }
        if isStarted, !hasSucceeded {
            throw Violation(text: "a version of \(name) starts before its release command has succeeded")
        }
        guard let job = service.pendingRelease?.jobID, job != pending.jobID else { return }
        if pending.jobID != nil { throw Violation(text: "the release command of \(name) runs twice") }
        let rival: SwarmTask? = after.tasks.sorted.first { task in
            task.runsReleaseCommand && task.options.runOf == name && task.status.state == .running
                && task.nodeID.flatMap { after.nodes[$0] }?.status.state == "ready" && task.isAbandoned != true
        }
        if let rival { throw Violation(text: "the release command of \(name) starts beside \(rival.displayName)") }
    }
}
