/// A set of features that every node must support before the swarm may use one of them.
package struct FeatureLevel: RawRepresentable, Sendable, Hashable, Comparable, Codable, CustomStringConvertible {
    package let rawValue: UInt32

    package init(rawValue: UInt32) { self.rawValue = rawValue }

    /// The level of release 0.5, which is the lowest that a node of the swarm may have.
    package static let floor = FeatureLevel(rawValue: 17)
    /// The level of this build. At this level, no service or node is exempt from a default.
    package static let newest = FeatureLevel(rawValue: 18)
    /// The level of a node that reports none.
    package static let unreported = FeatureLevel(rawValue: 1)

    /// What to do about a node below the ``floor``.
    package static let wayForward: String =
        "upgrade it to release 0.5 first, or stop all nodes and start this release on their data"

    package static func < (left: FeatureLevel, right: FeatureLevel) -> Bool { left.rawValue < right.rawValue }

    package var description: String { String(rawValue) }
}

extension NodeDescription {
    private static let heldUserChainsLabel: String = "com.swarmd.docker-user-held"

    /// The level that the node's daemon supports.
    package var featureLevel: FeatureLevel {
        get { reportedFeatureLevel ?? .unreported }
        set { reportedFeatureLevel = newValue == .unreported ? nil : newValue }
    }

    /// False until an upgraded daemon has described its node. Heartbeats report its level earlier than that.
    package var isOfNewestLevel: Bool {
        let release: [Int] = engine.engineVersion?.split(separator: ".").prefix(2).compactMap { Int($0) } ?? []
        return featureLevel >= .newest && (release.count < 2 || !release.lexicographicallyPrecedes([0, 6]))
    }

    /// The programs, such as `iptables-nft`, whose rules in `DOCKER-USER` get their effect only at the newest level.
    ///
    /// They travel in an engine label, because a manager of release 0.5 would refuse a new field.
    package var heldUserChains: [String] {
        get { engine.labels?[Self.heldUserChainsLabel]?.split(separator: ",").map(String.init) ?? [] }
        set {
            var labels: [String: String] = engine.labels ?? [:]
            labels[Self.heldUserChainsLabel] = newValue.isEmpty ? nil : newValue.joined(separator: ",")
            engine.labels = labels.isEmpty ? nil : labels
        }
    }
}
