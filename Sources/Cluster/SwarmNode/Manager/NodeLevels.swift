import Dispatching
import Membership
import Store
import SwarmModel

/// The feature levels that agents have reported to this leader.
struct NodeLevels: Sendable {
    private var reported: [ObjectID: FeatureLevel] = [:]
    /// Nodes below the level in use. They get neither assignments nor log entries until they are upgraded.
    private(set) var outdated: Set<ObjectID> = []

    /// Records the level in an agent's message. Returns whether it changed.
    mutating func note(_ message: AgentMessage, of node: ObjectID, _ store: ObjectStore) -> Bool {
        guard let level = message.featureLevel, level != reported[node], store.nodes.contains(node) else {
            return false
        }
        reported[node] = level
        check(node, in: store)
        return true
    }

    /// Finds the nodes that still run a release below the floor. Such a manager would exit at the first write.
    mutating func noteOldNodes(among members: [Member], _ store: ObjectStore) {
        for member in members where member.isPresent && level(of: member.id, in: store) < .floor {
            guard store.nodes.contains(member.id), member.contact.metadata.advertisedLevel < .floor else { continue }
            reported[member.id] = level(of: member.id, in: store)
            check(member.id, in: store)
        }
    }

    mutating func forget(_ node: ObjectID) {
        reported[node] = nil
        outdated.remove(node)
    }

    /// The reported level, or else the stored one.
    func level(of node: ObjectID, in store: ObjectStore) -> FeatureLevel {
        reported[node] ?? store.nodes[node]?.description.featureLevel ?? .unreported
    }

    /// Brings ``outdated`` up to date for one node, and returns whether it is outdated.
    ///
    /// A stored level below the floor proves nothing, because all nodes may have been stopped and upgraded together.
    @discardableResult
    mutating func check(_ node: ObjectID, in store: ObjectStore) -> Bool {
        guard reported[node] ?? max(level(of: node, in: store), .floor) < store.featureLevelInUse else {
            outdated.remove(node)
            return false
        }
        outdated.insert(node)
        return true
    }

    /// The status message of an outdated node, and the reason that it cannot join.
    static func refusal(of level: FeatureLevel, in store: ObjectStore) -> String {
        "the swarm needs feature level \(store.featureLevelInUse), but swarmd on this node supports level \(level): "
            + (level < .floor ? FeatureLevel.wayForward : "upgrade it")
    }
}
