package import SwarmModel

/// A published port has one target for all tasks, so `start-first` cannot hide a change of it.
package enum TargetChange {
    package static func warning(from old: ServiceSpec, to new: ServiceSpec) -> String? {
        guard new.startsFirst, old.endpointSpec != new.endpointSpec else { return nil }
        func targets(_ spec: ServiceSpec) -> [String: UInt32] {
            (spec.endpointSpec?.ports ?? []).filter { !$0.isHostMode && !$0.isDynamic }
                .reduce(into: [:]) { $0["\($1.publishedPort ?? 0)/\($1.effectiveProtocol)"] = $1.targetPort }
        }
        let before: [String: UInt32] = targets(old)
        guard let (port, target) = targets(new).filter({ before[$0] ?? $1 != $1 }).min(by: { $0.key < $1.key }) else {
            return nil
        }
        return "service \(new.name): port \(port) now leads to port \(target) of the old tasks too, so connections to "
            + "them fail unless they listen there"
    }
}
