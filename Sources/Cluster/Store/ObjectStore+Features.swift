package import SwarmCore
package import SwarmModel

/// The swarm's feature level. It follows from replicated objects alone, so every manager computes the same.
extension ObjectStore {
    /// The highest level that every node supports, counting nodes that are down. It is never below
    /// ``featureLevelInUse``, because a node under that level takes no part in the swarm.
    package var featureLevel: FeatureLevel {
        var lowest: FeatureLevel?
        nodes.forEach { lowest = min(lowest ?? $0.description.featureLevel, $0.description.featureLevel) }
        return max(lowest ?? .base, featureLevelInUse)
    }

    /// Throws `failedPrecondition`, naming the nodes to upgrade, unless the swarm can use the feature.
    ///
    /// A node that has `advertised` a sufficient level is not named, even if the store does not have that level yet.
    package func require(_ feature: Feature, advertised: [ObjectID: FeatureLevel] = [:]) throws(SwarmError) {
        guard feature.level > featureLevelInUse, feature.level > featureLevel else { return }
        let problem = "\(feature.name) needs feature level \(feature.level), but the swarm is at level \(featureLevel)"
        let outdated = nodes.sorted.filter {
            max($0.description.featureLevel, advertised[$0.id] ?? .base) < feature.level
        }
        guard !outdated.isEmpty else {
            throw SwarmError(.failedPrecondition, "\(problem). The last upgrade is not recorded yet: try again")
        }
        var names = outdated.prefix(Self.maximumNamedNodes).map { node in
            let state = node.status.state == "down" ? ", down" : ""
            return "\(node.description.hostname ?? "node") (\(node.id)\(state))"
        }
        if outdated.count > names.count { names.append("and \(outdated.count - names.count) more") }
        throw SwarmError(
            .failedPrecondition,
            "\(problem). Upgrade swarmd on these nodes, or remove them from the swarm: \(names.joined(separator: ", "))"
        )
    }

    /// The write that records the first use of a level; nil if that level is in use already.
    ///
    /// The record is a custom resource. Releases without feature levels cannot decode it, so they can never lead a
    /// swarm whose state they would misread.
    package func recordingUse(of level: FeatureLevel) throws(SwarmError) -> StoreAction? {
        guard level > featureLevelInUse else { return nil }
        guard var record = resources[FeatureUse.kind] else {
            let spec = try CustomResourceSpec(name: "in-use", FeatureUse(level: level))
            return .create(.resource(CustomResource(id: FeatureUse.kind, spec: spec)))
        }
        try record.spec.setPayload(FeatureUse(level: level))
        return .update(.resource(record))
    }

    /// Throws `failedPrecondition` if the state uses features that a build of level `supported` does not have.
    package func checkReadable(at supported: FeatureLevel = .newest) throws(SwarmError) {
        guard featureLevelInUse > supported else { return }
        throw SwarmError(
            .failedPrecondition,
            "cannot use the swarm's state: it needs feature level \(featureLevelInUse), and this release of swarmd "
                + "supports level \(supported). Install a newer release")
    }

    private static let maximumNamedNodes = 20
}

/// The payload of the resource that holds ``ObjectStore/featureLevelInUse``. Requests cannot change it.
package struct FeatureUse: ResourcePayload {
    package static let kind = "feature-level"
    package var level: FeatureLevel

    package func validate() {}
}
