package import SwarmModel

/// Warns where a changed target port cannot follow each task's version, so that `start-first` cannot hide the change.
package enum TargetChange {
    package static func warning(from old: ServiceSpec, to new: ServiceSpec) -> String? {
        guard new.startsFirst, let before = old.endpointSpec, let after = new.endpointSpec else { return nil }
        let changed: VersionTargets = VersionTargets(of: after.ports, beside: before.ports)
        let isFollowed: Bool = changed.areFollowed && !before.taskCopy.isSummary
        guard !isFollowed, let (port, target) = changed.targets.min(by: { $0.key < $1.key }) else { return nil }
        return "service \(new.name): because the service has so many ports, port \(port) now leads to port \(target) "
            + "of the old tasks too, so connections to them fail unless they listen there"
    }
}
