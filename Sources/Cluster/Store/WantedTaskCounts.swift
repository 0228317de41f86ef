import HashTreeCollections
package import SwarmModel

/// Counts the tasks that have not been told to stop, so that a task's start need not read the others.
package struct WantedTaskCounts: Sendable {
    fileprivate struct Slot: Sendable, Hashable {
        var service: ObjectID
        var number: Int?
        /// Only for a task without a number.
        var node: ObjectID?
    }

    /// What one task counts for.
    struct Key: Equatable {
        fileprivate let slot: Slot
        fileprivate let isWantedRunning: Bool

        init?(_ task: SwarmTask) {
            guard let service = task.serviceID, task.desiredState <= .complete else { return nil }
            slot = Slot(service: service, number: task.slot, node: task.slot == nil ? task.nodeID : nil)
            isWantedRunning = task.desiredState <= .running
        }
    }

    private var bySlot: TreeDictionary<Slot, Int> = [:]
    private var byService: TreeDictionary<ObjectID, Int> = [:]

    /// Without the tasks of jobs.
    package func count(ofService id: ObjectID) -> Int { byService[id] ?? 0 }

    /// Whether the task is wanted, and no other task of its slot is.
    package func isAloneInSlot(_ task: SwarmTask) -> Bool { Key(task).map { bySlot[$0.slot] == 1 } ?? false }

    mutating func replace(_ old: Key?, with new: Key?) {
        guard old != new else { return }
        if let old { add(-1, to: old) }
        if let new { add(1, to: new) }
    }

    private mutating func add(_ amount: Int, to key: Key) {
        func changed(_ count: Int?) -> Int? { count == -amount ? nil : (count ?? 0) + amount }
        bySlot[key.slot] = changed(bySlot[key.slot])
        if key.isWantedRunning { byService[key.slot.service] = changed(byService[key.slot.service]) }
    }
}
