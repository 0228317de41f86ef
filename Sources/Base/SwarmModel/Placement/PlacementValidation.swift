/// Why the rules of several services cannot hold together.
package enum AffinityConflict: Sendable, Equatable {
    /// `service` needs both of the others on its node, or is one of them.
    case contradiction(service: String, avoider: String, avoided: String)
    case tooLarge(service: String)

    /// `shown` gives the text for a service's name.
    package func message(shown: (String) -> String = { $0 }) -> String {
        switch self {
        case .tooLarge(let service):
            return "\(AffinityGraph.withLabel) ties \(shown(service)) to more than \(AffinityGraph.maximumGroupSize) "
                + "services, directly or through others. Remove some of the rules"
        case .contradiction(let service, let avoider, let avoided):
            let needed = [avoider, avoided].filter { $0 != service }.map(shown).joined(separator: " and ")
            return "\(AffinityGraph.avoidLabel) contradicts \(AffinityGraph.withLabel): \(shown(service)) must share a "
                + "node with \(needed), but \(shown(avoider)) avoids \(shown(avoided)). Remove one of the rules"
        }
    }
}

/// Checks the `placement.*` and `rebalance` labels.
package enum PlacementValidation {
    /// The service object lists the node of each sticky slot.
    package static let maximumStickySlots: UInt64 = 1000

    /// A reason, with its remedy, why the service cannot have its labels. Problems that `old` had are accepted.
    package static func problem(of spec: ServiceSpec, replacing old: ServiceSpec?) -> String? {
        let known = old.map(problems) ?? []
        return problems(of: spec).first { !known.contains($0) }
    }

    /// The services that `spec` names in a rule and `old` did not. Only these can cause a conflict.
    package static func newTargets(
        of spec: ServiceSpec, replacing old: ServiceSpec?
    ) -> [(label: String, target: ResolvedTarget)] {
        let known = old.map(targets) ?? []
        return targets(of: spec).filter { new in !known.contains { $0 == new } }
    }

    private static func targets(of spec: ServiceSpec) -> [(label: String, target: ResolvedTarget)] {
        spec.options.placementWith.map { (AffinityGraph.withLabel, ResolvedTarget($0, in: spec)) }
            + spec.options.placementAvoid.map { (AffinityGraph.avoidLabel, ResolvedTarget($0, in: spec)) }
    }

    private static func problems(of spec: ServiceSpec) -> [String] {
        guard spec.options.labels != nil else { return [] }
        let (options, prefix) = (spec.options, ServiceOptionTable.prefix)
        var found: [String] = []
        if spec.isGlobal {
            found += options.differingRows(from: ServiceOptions(labels: nil))
                .filter { $0.key.hasPrefix("placement.") && $0.label != TaskPriority.label || $0.key == "rebalance" }
                .map {
                    "\($0.label) cannot be used: a global service has a task on each eligible node. Remove the label, "
                        + "and choose the nodes with constraints"
                }
        }
        if spec.isJob, options.rebalance {
            found.append("\(prefix)rebalance cannot be used: a job's tasks run to completion. Remove the label")
        }
        if options.placementWith.contains(where: { ResolvedTarget($0, in: spec).name == spec.name.lowercased() }) {
            found.append(
                "\(AffinityGraph.withLabel) names the service itself. To keep its tasks together, set "
                    + "\(prefix)placement.strategy=binpack")
        }
        if options.placementSticky, (spec.isJob ? spec.totalCompletions : spec.replicas) > maximumStickySlots {
            found.append(
                "\(prefix)placement.sticky cannot be used with more than \(maximumStickySlots) tasks. Lower the "
                    + "number, or remove the label")
        }
        return found
    }
}
