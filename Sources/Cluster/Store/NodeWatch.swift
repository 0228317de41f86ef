import HashTreeCollections
import SwarmCore
import SwarmModel

/// Finds the services whose plans a change of nodes has outdated.
struct NodeWatch: Sendable {
    private var seen: Table<Node>?
    /// The settled services that can depend on a node on which they have no task.
    var watchers: TreeSet<ObjectID> = []
    /// The nodes that may offer less than their tasks need.
    var unchecked: Set<ObjectID> = []

    /// Returns the services that depend on a node which has changed since the last call.
    mutating func catchUp(with store: ObjectStore) -> Set<ObjectID> {
        defer { self.seen = store.nodes }
        // The first pass checks every service anyway.
        guard let seen else { return [] }
        var (services, matters): (Set<ObjectID>, Bool) = ([], false)
        store.nodes.forEachChange(since: seen) { old, new in
            guard let id = new?.id ?? old?.id else { return }
            store.forEachTask(onNode: id) { if let service = $0.serviceID { services.insert(service) } }
            if let old, let new, old.offersTheSame(as: new) { return }
            unchecked.insert(id)
            matters = true
        }
        guard matters else { return services }
        defer { watchers = [] }
        return services.union(watchers)
    }
}

extension Node {
    /// All nodes renew their certificates, and no task cares.
    fileprivate func offersTheSame(as other: Node) -> Bool {
        var offer: NodeDescription = other.description
        (offer.tlsInfo, offer.publishAddresses) = (description.tlsInfo, description.publishAddresses)
        return spec == other.spec && status.state == other.status.state
            && status.expiredDelay == other.status.expiredDelay && description == offer
    }
}
