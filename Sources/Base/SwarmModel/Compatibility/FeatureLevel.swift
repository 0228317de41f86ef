/// A set of features that every node must support before the swarm may use one of them.
package struct FeatureLevel: RawRepresentable, Sendable, Hashable, Comparable, Codable, CustomStringConvertible {
    package let rawValue: UInt32

    package init(rawValue: UInt32) { self.rawValue = rawValue }

    /// Releases that report no level.
    package static let base = FeatureLevel(rawValue: 1)
    /// Custom resources, and the labels `com.swarmd.container.*` and `com.swarmd.restart.max-delay`.
    package static let extensions = FeatureLevel(rawValue: 2)
    /// Acknowledged drains, readiness, canaries, balancing policies, outside endpoints and dual-stack networks.
    package static let balancing = FeatureLevel(rawValue: 3)
    /// Tokens, admission policies, network policy, quarantine and encrypted overlays.
    package static let security = FeatureLevel(rawValue: 4)
    /// Scheduled jobs, autoscaling, rebalancing, placement options, image builds and peers.
    package static let automation = FeatureLevel(rawValue: 5)
    /// `com.swarmd.reschedule.after`, and stop-first updates that prepare the new task first.
    package static let resilience = FeatureLevel(rawValue: 6)
    /// Tracked volumes, their moves and their backups.
    package static let volumes = FeatureLevel(rawValue: 7)
    /// `com.swarmd.container.runtime`, and reserved CDI devices.
    package static let devices = FeatureLevel(rawValue: 8)
    /// The redundant edge, owners of shared names, and signing in with OpenID Connect.
    package static let teams = FeatureLevel(rawValue: 9)
    /// `com.swarmd.health.http` and `com.swarmd.health.tcp`.
    package static let healthProbes = FeatureLevel(rawValue: 10)
    /// Searching logs on their nodes, rotating secrets, runs that alerts start, and cancelling runs.
    package static let operations = FeatureLevel(rawValue: 11)
    /// The options about listening ports, and addresses for single published ports.
    package static let reachability = FeatureLevel(rawValue: 12)
    /// Verifying backups, pinned snapshots, backups without staging, and restoring a whole stack.
    package static let verification = FeatureLevel(rawValue: 13)
    /// Traffic that follows a primary, fencing, and restoring a lost volume automatically.
    package static let failover = FeatureLevel(rawValue: 14)
    /// Egress lists, secrets as variables, priorities, weights and one-off commands.
    package static let sharing = FeatureLevel(rawValue: 15)
    /// Sidecars, identities of services, scraping by label, and a share of connections for a peer.
    package static let mesh = FeatureLevel(rawValue: 16)
    /// `com.swarmd.disruption.max`, `volume.single-writer` and `volume.wait-for`, and target ports for each version.
    package static let safeguards = FeatureLevel(rawValue: 17)
    /// The level of this build.
    package static let newest = safeguards

    package static func < (left: FeatureLevel, right: FeatureLevel) -> Bool { left.rawValue < right.rawValue }

    package var description: String { String(rawValue) }
}

/// Something that a request uses, and the level that it needs.
package struct Feature: Sendable, Equatable {
    /// As errors name it: `the label com.swarmd.container.privileged`.
    package var name: String
    package var level: FeatureLevel

    package init(_ name: String, level: FeatureLevel) { (self.name, self.level) = (name, level) }
}

extension NodeDescription {
    /// The level that the node's daemon supports.
    package var featureLevel: FeatureLevel {
        get { reportedFeatureLevel ?? .base }
        set { reportedFeatureLevel = newValue == .base ? nil : newValue }
    }
}
