package import Store
package import SwarmCore
package import SwarmModel

/// Decides which of the backup's nodes a restored swarm contacts.
///
/// A node of any release follows the highest epoch that it hears of. So unless the restore was forced, the restored
/// swarm says nothing to a node until that node is known to have no other leader.
package struct RestoreTakeover: Sendable {
    /// What one of the backup's nodes has answered.
    package enum Standing: Sendable, Equatable {
        case leaderless
        case following
        /// Its swarm has a quorum. `runningSince` is nil if the node's release does not tell.
        case ledElsewhere(runningSince: Timestamp?)
    }

    /// Nodes that have no other leader, or have contacted this one.
    private var cleared: Set<ObjectID> = []
    /// Whether the original swarm has been found working. The store keeps it as ``Cluster/Takeover/declined``.
    package private(set) var isDeclined = false

    package init() {}

    package func mayContact(_ id: ObjectID, in store: ObjectStore) -> Bool {
        guard let cluster = store.cluster, cluster.takeover != nil, !cleared.contains(id), let node = store.nodes[id]
        else { return true }
        return node.status.state == "ready" || !cluster.hasInherited(node)
    }

    /// A node writes only to the managers of its own swarm.
    package mutating func noteMessage(from id: ObjectID, in store: ObjectStore) {
        if !cleared.contains(id), store.cluster?.takeover != nil { cleared.insert(id) }
    }

    package func nodesToAsk(in store: ObjectStore) -> [ObjectID] {
        guard store.cluster?.takeover == .pending, !isDeclined else { return [] }
        return store.nodes.ids.filter { !mayContact($0, in: store) }
    }

    /// One node with another leader ends the takeover for good, so that a later outage of its swarm loses no node.
    ///
    /// The exception is a quorum of lost managers that have started again, after other nodes went over to this swarm.
    package mutating func receive(_ answers: [ObjectID: Standing], in store: ObjectStore) {
        guard let cluster = store.cluster, let restoredAt = cluster.restoredAt, !isDeclined else { return }
        let hasFollower = store.nodes.sorted.contains { cluster.hasInherited($0) && mayContact($0.id, in: store) }
        isDeclined = answers.values.contains { standing in
            guard case .ledElsewhere(let start) = standing else { return false }
            return !hasFollower || start ?? restoredAt <= restoredAt
        }
        cleared = isDeclined ? [] : cleared.union(answers.keys)
    }
}

extension Cluster {
    /// Whether the node came with the backup.
    fileprivate func hasInherited(_ node: Node) -> Bool { restoredAt.map { node.createdAt < $0 } == true }
}
