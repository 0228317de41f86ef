import Membership
import SwarmModel

/// Gossip carries each node's feature level inside its version string.
///
/// Any member can forge gossip, so it never raises the swarm's level. Nodes of release 0.5 read it before they call
/// a node, and a new leader reads it to find managers that must not get its log.
extension MemberMetadata {
    private static let levelPrefix = "level="

    var advertisedLevel: FeatureLevel {
        let word = version.split(separator: " ").last { $0.hasPrefix(Self.levelPrefix) }
        return word.flatMap { UInt32($0.dropFirst(Self.levelPrefix.count)) }.map(FeatureLevel.init) ?? .unreported
    }

    mutating func advertise(_ level: FeatureLevel) { version += " \(Self.levelPrefix)\(level)" }
}
