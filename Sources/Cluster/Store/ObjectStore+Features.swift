package import SwarmCore
package import SwarmModel

/// The swarm's feature level. It follows from replicated objects alone, so every manager computes the same.
extension ObjectStore {
    private static let maximumNamedNodes = 20

    /// The level that the leader has recorded as reached, while every node supports it. Nodes that are down count too.
    /// A node under ``featureLevelInUse`` does not count, because it takes no part in the swarm.
    package var featureLevel: FeatureLevel {
        var lowest: FeatureLevel = .newest
        nodes.forEach { lowest = min(lowest, $0.description.featureLevel) }
        return min(max(lowest, featureLevelInUse), featureUse?.reached ?? .floor)
    }

    /// Whether every node can carry out what release 0.5 cannot. Pending changes may still hold ``featureLevel`` back.
    package var hasUpgradedNodes: Bool {
        featureLevelInUse >= .newest || nodes.count { !$0.description.isOfNewestLevel } == 0
    }

    /// A node below this level cannot be a member.
    package var featureLevelInUse: FeatureLevel { max(featureUse?.level ?? .floor, .floor) }

    /// Throws `failedPrecondition`, naming the nodes to upgrade, unless all of them support the newest level.
    package func requireUpgradedNodes() throws(SwarmError) {
        let outdated: [Node] = nodes.sorted.filter { !$0.description.isOfNewestLevel }
        guard !outdated.isEmpty else { return }
        var names = outdated.prefix(Self.maximumNamedNodes).map { node in
            let state = node.status.state == "down" ? ", down" : ""
            return "\(node.description.hostname ?? "node") (\(node.id)\(state))"
        }
        if outdated.count > names.count { names.append("and \(outdated.count - names.count) more") }
        throw SwarmError(
            .failedPrecondition,
            "not all nodes support feature level \(FeatureLevel.newest). Upgrade swarmd on these nodes, or remove them "
                + "from the swarm: \(names.joined(separator: ", "))")
    }

    /// The write that stores the record. It is nil if the record is stored already.
    package func recording(_ use: FeatureUse) throws(SwarmError) -> StoreAction? {
        guard use != featureUse else { return nil }
        guard var record = resources[FeatureUse.kind] else {
            let spec = try CustomResourceSpec(name: "in-use", use)
            return .create(.resource(CustomResource(id: FeatureUse.kind, spec: spec)))
        }
        try record.spec.setPayload(use)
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
}

/// The swarm's record of its feature level.
package struct FeatureUse: ResourcePayload, Equatable {
    package static let kind = "feature-level"
    /// The level in use. A leader of release 0.5 skips egress lists and sidecars unless it finds their level here.
    package var level: FeatureLevel
    /// The level whose defaults apply to every object.
    package var reached: FeatureLevel?
    /// The level whose pending changes an admin has confirmed, until it is reached.
    package var confirmed: FeatureLevel?

    package init(level: FeatureLevel) { self.level = level }

    package func validate() {}
}
