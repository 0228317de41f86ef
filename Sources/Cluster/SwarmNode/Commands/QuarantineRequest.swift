import Admission
import Store
package import SwarmCore
import SwarmModel

/// A request to quarantine a service or a task.
package struct QuarantineRequest: ResourcePayload {
    package static let kind = Quarantine.kind
    private static let maximumReasonBytes = 200

    package var reason: String?
    package var isEgressOnly: Bool?

    package init(reason: String?, isEgressOnly: Bool? = nil) {
        (self.reason, self.isEgressOnly) = (reason == "" ? nil : reason, isEgressOnly)
    }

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

    /// Without a request, it releases the service or task. Repeating either changes nothing.
    func actions(for id: ObjectID, _ asked: QuarantineRequest?) throws(SwarmError) -> [StoreAction] {
        try authorize(id)
        // A sidecar has its partner's network, so they are cut off together.
        let partner: ObjectID? = store.services[id].flatMap { store.partner(of: $0.spec)?.id }
        let id: ObjectID = partner ?? store.tasks[id]?.partnerID ?? id
        if let spec = store.services[id]?.spec, spec.isSidecar {
            throw SwarmError(.failedPrecondition, "sidecar \(spec.name) has no partner, and so no network to cut off")
        }
        var quarantine = Quarantine(since: time, reason: asked?.reason)
        quarantine.isByStack = principal.stacks == nil ? nil : true
        let isEgressOnly: Bool = asked?.isEgressOnly == true
        return try asked == nil ? release(id) : mark(id, quarantine, onEgress: isEgressOnly)
    }

    /// A removal would stop the quarantined tasks, and free the name for a service that is not cut off.
    func checkRemoval(of service: Service) throws(SwarmError) {
        guard principal.stacks != nil else { return }
        let live = store.tasks(ofService: service.id).filter { !$0.status.state.isTerminal }
        for mark in [service.quarantine, service.imposedRules?.egressQuarantine]
            + live.map(\.quarantine)
            .filter({ $0?.isInherited != true || service.spec.isSidecar })
        {
            try mark?.permit(principal, to: "remove service \(service.spec.name)")
        }
    }

    private func authorize(_ id: ObjectID) throws(SwarmError) {
        let task = store.tasks[id]
        let labels = store.services[task?.serviceID ?? id].map(\.spec.labels) ?? task?.serviceLabels
        guard principal.covers(stack: labels?[StackLabel.namespace]) else {
            throw SwarmError(
                .permissionDenied, "\(principal) cannot change the quarantine of \(id): that needs its stack's operator"
            )
        }
    }

    private func mark(_ id: ObjectID, _ quarantine: Quarantine, onEgress: Bool) throws(SwarmError) -> [StoreAction] {
        if var service = store.services[id] {
            let live = store.tasks(ofService: id).filter { !$0.status.state.isTerminal }
            let check = NetworkPolicyCheck(store: store)
            if let obstacle = check.obstacle(in: service.spec) ?? live.lazy.compactMap(check.obstacle(of:)).first {
                throw SwarmError(
                    .failedPrecondition,
                    "cannot quarantine service \(service.spec.name): \(obstacle). Scale it to 0 or remove it instead")
            }
            if onEgress {
                guard service.imposedRules?.egressQuarantine.map(isOverruled) ?? true else { return [] }
                service.editImposedRules { $0.egressQuarantine = quarantine }
                return [.update(.service(service))]
            }
            if service.quarantine.map(isOverruled) ?? true { service.quarantine = quarantine }
            // A task's own mark hides that of its service from the node.
            let marked = live.filter { $0.quarantine?.isInherited != true && $0.quarantine.map(isOverruled) == true }
            return [.update(.service(service))]
                + marked.map { task in
                    var task = task
                    task.quarantine?.isByStack = nil
                    return .update(.task(task))
                }
        }
        var task = try task(id)
        var obstacle = NetworkPolicyCheck(store: store).obstacle(of: task).map { $0 + ". Stop its container instead" }
        if task.isAttachment { obstacle = "it is a standalone container. Use `network disconnect` instead" }
        if task.status.state.isTerminal { obstacle = "it has ended" }
        if onEgress { obstacle = "egress can be closed only for a whole service. Name the service" }
        if let obstacle {
            throw SwarmError(.failedPrecondition, "cannot quarantine task \(task.displayName): \(obstacle)")
        }
        try store.services[task.serviceID ?? ""]?.quarantine?.permit(principal, to: "mark task \(task.displayName)")
        if task.quarantine.map({ $0.isInherited == true || isOverruled($0) }) ?? true { task.quarantine = quarantine }
        return [.update(.task(task))]
    }

    /// A stack must not keep the right to release by quarantining itself first.
    private func isOverruled(_ mark: Quarantine) -> Bool { mark.isByStack == true && principal.stacks == nil }

    private func release(_ id: ObjectID) throws(SwarmError) -> [StoreAction] {
        if var service = store.services[id] {
            try service.quarantine?.permit(principal, to: "release service \(service.spec.name)")
            try service.imposedRules?.egressQuarantine?.permit(principal, to: "release service \(service.spec.name)")
            service.quarantine = nil
            service.editImposedRules { $0.egressQuarantine = nil }
            return [.update(.service(service))]
        }
        var task = try task(id)
        try task.quarantine?.permit(principal, to: "release task \(task.displayName)")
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
