import HashTreeCollections
import Store
import SwarmCore
import SwarmModel

/// The tasks of a service's slots that are not at rest, as one state of a draft has them.
struct AwakeSlots {
    /// Whatever their state, in no order.
    private(set) var tasks: [SwarmTask] = []
    /// Without current canaries, and without the sidecars of tasks that take none.
    let slots: [SlotKey: Slot]
    /// The canary tasks that are meant to run, oldest first.
    private(set) var canaries: [SwarmTask] = []

    init(_ keys: some Sequence<SlotKey>, of known: ServiceSlots?, in store: ObjectStore) {
        var slots: [SlotKey: Slot] = [:]
        for key in keys {
            var own: [SwarmTask] = (known?.taskIDs[key] ?? []).compactMap { store.tasks[$0] }
            tasks += own
            if case .partner(let id) = key, store.tasks[id]?.takesSidecars != true { continue }
            canaries += own.filter { $0.isCanary == true && $0.isCurrent }
            own.removeAll { $0.desiredState == .remove || $0.isCanary == true && $0.isCurrent }
            own.sort { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
            if !own.isEmpty { slots[key] = Slot(key: key, tasks: own) }
        }
        self.slots = slots
        canaries.sort { ($0.createdAt, $0.slot ?? 0, $0.id) < ($1.createdAt, $1.slot ?? 0, $1.id) }
    }
}
