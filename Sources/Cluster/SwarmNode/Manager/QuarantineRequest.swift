import Store
package import SwarmCore
import SwarmModel

/// The payload of a request to quarantine a service or a task. The resource's name is the target's identifier.
package struct QuarantineRequest: ResourcePayload {
    package static let kind = Quarantine.kind
    private static let maximumReasonBytes = 200

    package var reason: String?

    package init(reason: String?) { self.reason = reason }

    package func validate() throws(SwarmError) {
        guard let reason else { return }
        let hasControls = reason.unicodeScalars.contains { $0.properties.generalCategory == .control }
        guard reason.utf8.count <= Self.maximumReasonBytes, !hasControls else {
            throw SwarmError(
                .invalidArgument,
                "the reason for a quarantine must be one line of at most \(Self.maximumReasonBytes) bytes")
        }
    }
}

/// Sets and clears the quarantine marks of services and tasks.
struct QuarantineChange {
    let store: ObjectStore
    let time: Timestamp
    let principal: Principal

    /// Returns nil for a request about anything else. Repeating a request changes nothing.
    func actions(for request: ControlRequest) throws(SwarmError) -> [StoreAction]? {
        let actions: [StoreAction]
        switch request {
        case .resource(.create(let spec)) where spec.kind == Quarantine.kind:
            try authorize(spec.name)
            let reason = try spec.payload(as: QuarantineRequest.self).reason
            actions = try mark(spec.name, Quarantine(since: time, reason: reason))
        case .resource(.remove(Quarantine.kind, let id)):
            try authorize(id)
            actions = try release(id)
        default: return nil
        }
        try store.require(Feature("a quarantine", level: .security))
        return [try store.recordingUse(of: .security)].compactMap(\.self) + actions
    }

    private func authorize(_ id: ObjectID) throws(SwarmError) {
        let task = store.tasks[id]
        let labels = store.services[task?.serviceID ?? id].map(\.spec.labels) ?? task?.serviceLabels
        guard principal.role >= .operator, principal.covers(stack: labels?[StackLabel.namespace]) else {
            throw SwarmError(
                .permissionDenied, "\(principal) cannot change the quarantine of \(id): that needs its stack's operator"
            )
        }
    }

    private func mark(_ id: ObjectID, _ quarantine: Quarantine) throws(SwarmError) -> [StoreAction] {
        if var service = store.services[id] {
            let live = store.tasks(ofService: id).filter { !$0.status.state.isTerminal }
            let check = NetworkPolicyCheck(store: store)
            if let obstacle = check.obstacle(in: service.spec) ?? live.lazy.compactMap(check.obstacle(of:)).first {
                throw SwarmError(
                    .failedPrecondition,
                    "cannot quarantine service \(service.spec.name): \(obstacle). Scale it to 0 or remove it instead")
            }
            service.quarantine = service.quarantine ?? quarantine
            return [.update(.service(service))]
        }
        var task = try task(id)
        var obstacle = NetworkPolicyCheck(store: store).obstacle(of: task).map { $0 + ". Stop its container instead" }
        if task.isAttachment { obstacle = "it is a standalone container. Use `network disconnect` instead" }
        if task.status.state.isTerminal { obstacle = "it has ended" }
        if let obstacle {
            throw SwarmError(.failedPrecondition, "cannot quarantine task \(task.displayName): \(obstacle)")
        }
        if task.quarantine == nil || task.quarantine?.isInherited == true { task.quarantine = quarantine }
        return [.update(.task(task))]
    }

    private func release(_ id: ObjectID) throws(SwarmError) -> [StoreAction] {
        if var service = store.services[id] {
            service.quarantine = nil
            return [.update(.service(service))]
        }
        var task = try task(id)
        let service = task.serviceID.flatMap { store.services[$0] }
        if let service, service.quarantine != nil, task.quarantine == nil || task.quarantine?.isInherited == true {
            throw SwarmError(
                .failedPrecondition,
                "cannot release task \(task.displayName): service \(service.spec.name) is quarantined as a whole. "
                    + "Release the service")
        }
        task.quarantine = service?.quarantine?.inherited
        return [.update(.task(task))]
    }

    private func task(_ id: ObjectID) throws(SwarmError) -> SwarmTask {
        guard let task = store.tasks[id] else { throw SwarmError(.notFound, "service or task \(id) not found") }
        return task
    }
}
