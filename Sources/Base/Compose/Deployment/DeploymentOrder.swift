import SwarmModel

/// The order of a deployment's writes. The client follows it, and a rehearsal lists it.
package struct DeploymentOrder: Sendable {
    /// Whether the deployment ends only when all services are as asked for.
    package let waits: Bool
    /// The networks, secrets and configs that are written before any service.
    package let bases: [StackPlan.Change]
    /// The pruned services that hold something which another service takes over.
    package let removedFirst: [StackPlan.Change]
    package let rollout: StackRollout
    /// What is pruned once the rollout has succeeded.
    package let removedLast: [StackPlan.Change]

    /// `awaitsAll` says whether the user has asked to wait.
    package init(_ specs: StackSpecs, _ plan: StackPlan, over state: StackState, awaitsAll: Bool) {
        waits = awaitsAll || !plan.obsoleteProxies.isEmpty
        bases = plan.changes.filter { $0.kind != .service && $0.action != .remove && $0.action != .keep }
        let removals: [StackPlan.Change] = plan.changes.filter { $0.action == .remove }
        let pruned: Set<String> = Set(removals.filter { $0.kind == .service }.map(\.name))
        let writers: [String] = StorageHandover.predecessors(
            among: state.services.map(\.spec).filter { pruned.contains($0.name) },
            of: plan.touchedServices.compactMap { plan.services[$0] })
        let first: Set<String> = Set(plan.removedFirst(from: state) + writers)
        removedFirst = removals.filter { $0.kind == .service && first.contains($0.name) }
        removedLast = removals.filter { $0.kind != .service || !first.contains($0.name) }
        rollout = StackRollout(specs, plan, over: state, awaitsAll: waits)
    }
}
