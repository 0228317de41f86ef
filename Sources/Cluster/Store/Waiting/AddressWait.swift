package import SwarmModel

/// The new tasks that a plan could give no address, and the state of all that this depended on.
package struct AddressWait: Sendable {
    package let networks: Set<ObjectID>
    private let services: Set<ObjectID>
    private let tasks: ChangeSet
    private let seen: Lookups

    /// For all new tasks of the store. `networks` are those that they would join.
    package init(in store: ObjectStore, services: Set<ObjectID>, networks: Set<ObjectID>) {
        (self.services, self.networks, tasks, seen) = (services, networks, store.newTasks, store.lookups)
    }

    /// The new tasks that have come since, by identifier. Nil if one that waits may get its addresses now.
    package func otherTasks(in store: ObjectStore) -> [ObjectID]? {
        let now: Lookups = store.lookups
        guard now.waits.surroundings == seen.waits.surroundings, now.catalog.ingressID == seen.catalog.ingressID,
            services.isDisjoint(with: now.waits.services.changes(since: seen.waits.services)),
            networks.allSatisfy({ now.addresses[$0].mark == seen.addresses[$0].mark })
        else { return nil }
        let changed: Set<ObjectID> = store.newTasks.changes(since: tasks)
        return changed.allSatisfy { tasks[$0] == nil } ? changed.sorted() : nil
    }
}

extension StoreDraft {
    package mutating func park(_ wait: AddressWait?) { store.settled.addressWait = wait }
}
