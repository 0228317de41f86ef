import Scheduling
package import Store
package import SwarmCore
package import SwarmModel

/// Refuses placement labels that a service cannot have, or that contradict other services' labels.
package struct PlacementCheck {
    let store: ObjectStore
    let principal: Principal

    package init(store: ObjectStore, principal: Principal) {
        self.store = store
        self.principal = principal
    }

    /// Checks the services that a request writes, which covers rollbacks too. Returns warnings.
    package func check(_ actions: [StoreAction]) throws(SwarmError) -> [String] {
        var warnings: [String] = []
        for service in actions.compactMap(\.writtenService) { warnings += try check(service) }
        return warnings
    }

    private func check(_ service: Service) throws(SwarmError) -> [String] {
        guard service.spec.options.labels != nil else { return [] }
        let (spec, old) = (service.spec, store.services[service.id]?.spec)
        if let problem = PlacementValidation.problem(of: spec, replacing: old) {
            throw SwarmError(.invalidArgument, problem)
        }
        var warnings: [String] = []
        if spec.options.rebalance, old?.options.rebalance != true {
            if let obstacle = RebalanceObstacle(of: service), [.sticky, .binpack, .storage].contains(obstacle) {
                warnings.append("\(ServiceOptionTable.prefix)rebalance moves no task: \(obstacle.reason)")
            } else if let warning = Self.volumeWarning(for: spec) {
                warnings.append(warning)
            }
        }
        let targets = PlacementValidation.newTargets(of: spec, replacing: old)
        guard !targets.isEmpty else { return warnings }
        for (label, target) in targets {
            // A rule keeps the other service off nodes, and the placement shows where that service runs.
            guard principal.covers(stack: target.stack) else {
                throw SwarmError(
                    .permissionDenied,
                    "\(principal) cannot name \(target.name) in \(label): that service is outside its stacks")
            }
            guard !store.hasService(named: target.name), target.name != spec.name.lowercased() else { continue }
            // The services of a stack are created in any order.
            guard old != nil || target.stack == nil else { continue }
            let effect = label == AffinityGraph.withLabel ? ": new tasks wait until it runs" : ""
            warnings.append("\(label) names the service \(target.name), which does not exist\(effect)")
        }
        if let conflict = AffinityGraph(of: store, changed: spec).conflict(involving: spec.name.lowercased()) {
            throw SwarmError(.invalidArgument, conflict.message(shown: shown))
        }
        return warnings
    }

    /// Nil unless the tasks write to each node's copy of a bind mount or a local volume. Other storage prevents moves.
    package static func volumeWarning(for spec: ServiceSpec) -> String? {
        spec.writableStorage.first { $0.isLocal && $0.access == .shared }.map {
            "service \(spec.name) writes to \($0.target), which stays behind when a task moves to another node. "
                + "To prevent moves, set \(ServiceOptionTable.prefix)placement.sticky=true"
        }
    }

    private func shown(_ name: String) -> String {
        let isHidden = store.services.named(name).map {
            !principal.covers(stack: $0.spec.labels?[StackLabel.namespace])
        }
        return isHidden == true ? "a service of another stack" : name
    }
}

extension ObjectStore {
    fileprivate func hasService(named name: String) -> Bool { services.named(name) != nil }
}
