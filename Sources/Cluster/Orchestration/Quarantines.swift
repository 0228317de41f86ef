import Store
import SwarmModel

extension SwarmTask {
    /// Whether a quarantine keeps the task running for inspection, whatever its service now asks for.
    var isHeld: Bool { quarantine != nil && isCurrent && status.state >= .starting && !isStopped }
}

extension Slot {
    var isHeld: Bool { tasks.contains { $0.isHeld } }
}

extension Workspace {
    /// Ends an update that has replaced all tasks but quarantined ones, so that its client does not wait for those.
    mutating func pauseUpdate(of service: Service, for slot: Slot) {
        var service = service
        let isRollback = service.updateStatus?.isRollback == true
        let name = slot.tasks.first(where: \.isHeld)?.displayName ?? ""
        service.updateStatus?.state = isRollback ? "rollback_paused" : "paused"
        service.updateStatus?.message =
            "\(isRollback ? "rollback" : "update") paused: task \(name) is quarantined and was not replaced; "
            + "release it and update the service again"
        service.updateStatus?.reason = .quarantined
        draft.put(.service(service))
    }

    /// Gives the service's live tasks its quarantine, or takes it from them. A task's own quarantine stays.
    ///
    /// Returns false if the draft is full and the rest must wait for the next plan.
    mutating func refreshQuarantine(of service: Service) -> Bool {
        guard !service.spec.isSidecar else { return true }
        let wanted = service.quarantine?.inherited
        var changed: [SwarmTask] = []
        for task in awakeSlots(of: service).tasks {
            let hasOwn = task.quarantine != nil && task.quarantine?.isInherited != true
            if task.quarantine != wanted, !task.isStopped, !hasOwn { changed.append(task) }
        }
        for var task in changed.sorted(by: { $0.id < $1.id }) {
            guard draft.accepts(.task, task.id) else { return false }
            task.quarantine = wanted
            draft.put(.task(task))
        }
        return true
    }
}
