import Dispatching
import Store
import SwarmModel

/// The feature levels that agents have reported to this leader.
struct NodeLevels: Sendable {
    private var reported: [ObjectID: FeatureLevel] = [:]
    /// Nodes below the level in use. They get neither assignments nor log entries until they are upgraded.
    private(set) var outdated: Set<ObjectID> = []

    /// Records the level in an agent's message, which arrived from `source`. Returns whether it changed.
    mutating func note(_ message: AgentMessage, of node: ObjectID, from source: ObjectID, _ store: ObjectStore) -> Bool
    {
        guard let level = message.featureLevel, level != reported[node], store.nodes.contains(node) else {
            return false
        }
        // A manager of the base level removes the level from the messages that it relays.
        if source != node, level == .base, self.level(of: source, in: store) == .base { return false }
        reported[node] = level
        check(node, in: store)
        return true
    }

    mutating func forget(_ node: ObjectID) {
        reported[node] = nil
        outdated.remove(node)
    }

    /// The reported level, or else the stored one.
    func level(of node: ObjectID, in store: ObjectStore) -> FeatureLevel {
        reported[node] ?? store.nodes[node]?.description.featureLevel ?? .base
    }

    /// Brings ``outdated`` up to date for one node, and returns whether it is outdated.
    @discardableResult
    mutating func check(_ node: ObjectID, in store: ObjectStore) -> Bool {
        guard store.featureLevelInUse > .base, level(of: node, in: store) < store.featureLevelInUse else {
            outdated.remove(node)
            return false
        }
        outdated.insert(node)
        return true
    }

    /// The status message of an outdated node, and the reason that it cannot join.
    static func refusal(of level: FeatureLevel, in store: ObjectStore) -> String {
        "the swarm uses features of level \(store.featureLevelInUse), but swarmd on this node supports level "
            + "\(level): upgrade it"
    }
}
