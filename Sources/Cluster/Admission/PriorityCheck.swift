package import Store
import SwarmCore
package import SwarmModel

/// Holds a service, together with its sidecars, to the highest priority of its stack.
package struct PriorityCheck {
    private let store: ObjectStore
    private let isCallerLimited: Bool

    package init(store: ObjectStore, isCallerLimited: Bool) {
        (self.store, self.isCallerLimited) = (store, isCallerLimited)
    }

    func violations(of spec: ServiceSpec, replacing old: ServiceSpec?) -> [Violation] {
        guard let limit = limit(of: spec), !spec.isExternal else { return [] }
        let partner: ServiceSpec? = store.partner(of: spec)?.spec
        // It has no tasks, and is judged with its partner when that comes.
        guard partner != nil || !spec.isSidecar else { return [] }
        let others: [ServiceSpec] = sidecars(of: partner ?? spec).filter { $0.name != spec.name }
        func claim(with own: ServiceSpec?) -> RoomClaim? {
            guard let partner else { return own.map { RoomClaim($0, sidecars: others) } }
            return RoomClaim(partner, sidecars: others + (own.map { [$0] } ?? []))
        }
        guard let new = claim(with: spec) else { return [] }
        let before: RoomClaim? = claim(with: old?.options.sidecarOf == spec.options.sidecarOf ? old : nil)
        let grows: Bool = before.map(new.exceeds) ?? true
        // Options reach the tasks of earlier versions too, and an update need never replace those.
        let hasRoom: Bool =
            new.reservesRoom || limit < 0 && ([partner ?? spec, spec] + others).contains(where: holdsRoom)
        var found: [Violation] = []
        if store.priority(of: spec) > limit, isBound(spec, replacing: old, hasRoom: hasRoom, grows: grows) {
            found.append(excess(of: spec, partner: partner, over: limit))
        }
        guard limit < 0, isCallerLimited, hasRoom else { return found }
        let known: [String] = grows ? [] : before?.obstaclesToPreemption ?? []
        return found
            + new.obstaclesToPreemption.filter { !known.contains($0) }.map {
                Violation(
                    .priority, "must give way under max-priority \(limit), but \($0)",
                    "change that, remove the reservations, or ask an admin to deploy it")
            }
    }

    /// A return to running tasks is not refused, so it keeps the present priority in place of a forbidden higher one.
    /// Returns warnings.
    package func limitReturn(of spec: inout ServiceSpec, from old: ServiceSpec) -> [String] {
        let (wanted, present): (Int, Int) = (store.priority(of: spec), store.priority(of: old))
        guard let limit = limit(of: spec), wanted > max(limit, present) else { return [] }
        var labels: [String: String] = spec.labels ?? [:]
        labels[TaskPriority.label] = old.labels?[TaskPriority.label]
        spec.labels = labels
        return ["service \(spec.name) keeps the priority \(present), because \(wanted) is above its stack's \(limit)"]
    }

    private func limit(of spec: ServiceSpec) -> Int? {
        PolicySet(store).policy(of: stackName(in: spec.labels)).maxPriority ?? (isCallerLimited ? 0 : nil)
    }

    private func sidecars(of spec: ServiceSpec) -> [ServiceSpec] {
        store.sidecars(of: Service(id: store.services.named(spec.name)?.id ?? "", spec: spec)).map(\.spec)
    }

    private func holdsRoom(_ spec: ServiceSpec) -> Bool {
        store.tasks(ofService: store.services.named(spec.name)?.id ?? "").contains {
            $0.reservesRoom && !$0.status.state.isTerminal
        }
    }

    /// Whether a priority above the limit is the request's doing.
    private func isBound(_ spec: ServiceSpec, replacing old: ServiceSpec?, hasRoom: Bool, grows: Bool) -> Bool {
        // The planner gives it a priority within the limit.
        if spec.isOneOff { return false }
        if spec.isSidecar { return grows }
        // The commands that create these have no flag for a priority. A label that imitates them gains no room.
        let isShipped: Bool = spec.name == "edge" || spec.labels?[TunnelLabel.key] != nil
        if isShipped, spec.labels?[TaskPriority.label] == nil, !hasRoom { return false }
        // An unchanged global service deploys again, as a replicated one does. A job would run again.
        return spec.mode.global == nil || old?.taskTemplate.meansSame(as: spec.taskTemplate) != true
            || old?.labels ?? [:] != spec.labels ?? [:]
    }

    private func excess(of spec: ServiceSpec, partner: ServiceSpec?, over limit: Int) -> Violation {
        let grant: PolicyRemedy = .raisingPriority(to: store.priority(of: spec), for: stackName(in: spec.labels))
        let remedy: String = "to \(limit) or less, or " + grant.advice
        if let partner {
            return Violation(
                .priority, "reserves room with the priority of \(partner.name), which is above \(limit)",
                "set placement.priority of \(partner.name) \(remedy)")
        }
        let problem: String =
            spec.labels?[TaskPriority.label] == nil
            ? "has the default priority 0, which is above \(limit)" : "has a priority above \(limit)"
        return Violation(.priority, problem, "set placement.priority \(remedy)")
    }
}
