import HashTreeCollections
package import SwarmCore
package import SwarmModel

/// What the scheduler needs of the tasks that have a node, so that placing one task does not read the others.
package struct PlacementIndex: Sendable {
    private struct Slot: Sendable, Hashable {
        let service: ObjectID
        let number: Int?
        /// Only for a task without a number.
        let node: ObjectID?

        init?(_ task: SwarmTask) {
            guard let service = task.serviceID else { return nil }
            (self.service, number, node) = (service, task.slot, task.slot == nil ? task.nodeID : nil)
        }
    }

    private struct Members: Sendable {
        var all: TreeSet<ObjectID> = []
        /// How many have neither ended nor been told to.
        var wanted: Int = 0
    }

    /// What one task counts for.
    private struct Entry {
        let slot: Slot?
        let isWanted: Bool
        /// The task's node, if it belongs in the index of that name.
        var (counted, irregular, yielding): (ObjectID?, ObjectID?, ObjectID?)
        var failedAt: Timestamp?

        init(_ task: SwarmTask) {
            let state: TaskState = task.status.state
            (slot, isWanted) = (Slot(task), task.desiredState <= .complete && !state.isTerminal)
            guard let node = task.nodeID else { return }
            if state == .failed || state == .rejected { failedAt = task.status.timestamp }
            guard let booking = NodeBooking(task) else { return }
            if isWanted { counted = node }
            if !booking.isComplete { irregular = node }
            if task.reservesRoom, !isWanted || task.jobIteration != nil || task.partnerID != nil || task.ownPriority < 0
            {
                yielding = node
            }
        }
    }

    private var counts: TreeDictionary<ObjectID, TreeDictionary<ObjectID, Int>> = [:]
    private var failures: TreeDictionary<ObjectID, DueIndex> = [:]
    private var slots: TreeDictionary<Slot, Members> = [:]
    private var sharedSlots: TreeDictionary<ObjectID, TreeSet<Slot>> = [:]
    private var irregular: MultiIndex = MultiIndex()
    private var yielding: MultiIndex = MultiIndex()

    /// Calls back with each node that has tasks of the service that are meant to run there, and with their number.
    package func forEachNode(of service: ObjectID, _ body: (ObjectID, Int) -> Void) {
        for (node, count) in counts[service] ?? [:] { body(node, count) }
    }

    /// The service's tasks that failed or were rejected on a node after that time, in no order.
    package func failedTasks(of service: ObjectID, after time: Timestamp) -> [ObjectID] {
        failures[service]?.due(after: time) ?? []
    }

    /// Whatever their state, in no order.
    package func tasks(inSlotOf task: SwarmTask) -> [ObjectID] { Slot(task).map(tasks(in:)) ?? [] }

    /// The tasks of each slot that has several which are meant to run, in no order.
    package func sharedSlots(of service: ObjectID) -> [[ObjectID]] { sharedSlots[service]?.map(tasks(in:)) ?? [] }

    /// The tasks that hold what the node's ``NodeBooking`` cannot sum up.
    package func irregularTasks(on node: ObjectID) -> [ObjectID] { irregular[node] }

    /// The tasks with reservations that are stopping, will finish, or may have a negative priority.
    package func yieldingTasks(on node: ObjectID) -> [ObjectID] { yielding[node] }

    private func tasks(in slot: Slot) -> [ObjectID] { Array(slots[slot]?.all ?? []) }

    mutating func replace(_ before: SwarmTask?, with after: SwarmTask?) {
        guard let id = (after ?? before)?.id else { return }
        let (old, new): (Entry?, Entry?) = (before.map(Entry.init), after.map(Entry.init))
        irregular.move(id, from: old?.irregular, to: new?.irregular)
        yielding.move(id, from: old?.yielding, to: new?.yielding)
        let hasMoved: Bool = old?.slot != new?.slot
        for case (let entry?, let sign) in [(old, -1), (new, 1)] {
            guard let slot = entry.slot else { continue }
            if hasMoved || old?.isWanted != new?.isWanted { add(id, to: slot, isWanted: entry.isWanted, sign: sign) }
            if let node = entry.counted, hasMoved || old?.counted != new?.counted {
                counts[slot.service, default: [:]].add(sign, to: node)
                if counts[slot.service]?.isEmpty == true { counts[slot.service] = nil }
            }
            guard let time = entry.failedAt, hasMoved || old?.failedAt != new?.failedAt else { continue }
            if sign > 0 {
                failures[slot.service, default: DueIndex()].insert(id, at: time)
            } else {
                failures[slot.service]?.remove(id, at: time)
                if failures[slot.service]?.isEmpty == true { failures[slot.service] = nil }
            }
        }
    }

    private mutating func add(_ id: ObjectID, to slot: Slot, isWanted: Bool, sign: Int) {
        var members: Members = slots[slot] ?? Members()
        let wasShared: Bool = members.wanted > 1
        if sign > 0 { members.all.insert(id) } else { members.all.remove(id) }
        if isWanted { members.wanted += sign }
        slots[slot] = members.all.isEmpty ? nil : members
        if members.wanted > 1 {
            sharedSlots[slot.service, default: []].insert(slot)
        } else if wasShared {
            sharedSlots[slot.service]?.remove(slot)
            if sharedSlots[slot.service]?.isEmpty == true { sharedSlots[slot.service] = nil }
        }
    }
}
