import Membership
package import SwarmModel

/// Gossip carries each node's feature level inside its version string, which releases without levels pass on.
///
/// A leader of such a release records no levels, so this is how other managers tell which nodes are upgraded already.
/// Any member can forge gossip, so it never raises the swarm's level. It serves messages to the user, and tells a
/// draining node whether its leader collects confirmations.
extension MemberMetadata {
    private static let levelPrefix = "level="

    var advertisedLevel: FeatureLevel {
        let word = version.split(separator: " ").last { $0.hasPrefix(Self.levelPrefix) }
        return word.flatMap { UInt32($0.dropFirst(Self.levelPrefix.count)) }.map(FeatureLevel.init) ?? .base
    }

    mutating func advertise(_ level: FeatureLevel) {
        if level > .base { version += " \(Self.levelPrefix)\(level)" }
    }
}

extension NodeMachine {
    /// The levels of this node and of the members that gossip knows to be there.
    package var advertisedLevels: [ObjectID: FeatureLevel] {
        var levels = [nodeID: setup.featureLevel]
        for member in gossip?.members ?? [] where member.isPresent && member.id != nodeID {
            levels[member.id] = member.contact.metadata.advertisedLevel
        }
        return levels
    }
}
