import Store
import SwarmCore
import SwarmModel

/// The nodes that the earlier tasks of a service's slots were given to.
struct SlotHistory {
    private struct Key: Hashable {
        let slot: Int?
        /// A global service has one slot on each node.
        let node: ObjectID?

        init(_ task: SwarmTask) { (slot, node) = (task.slot, task.slot == nil ? task.nodeID : nil) }
    }

    private struct Entry {
        let id: ObjectID
        let createdAt: Timestamp
        let node: ObjectID
        let takesRoom: Bool
        let isVacating: Bool
        let isStandby: Bool
    }

    /// Oldest first.
    private var entries: [Key: [Entry]] = [:]

    init() {}

    init(of service: ObjectID, in store: ObjectStore) {
        store.forEachTask(ofService: service) { task in
            guard let node = task.nodeID, task.status.state >= .assigned else { return }
            let isVacating =
                task.holdsResources && (task.desiredState == .remove || task.isAbandoned == true)
                && !task.writableStorage.isEmpty
            entries[Key(task), default: []].append(
                Entry(
                    id: task.id, createdAt: task.createdAt, node: node, takesRoom: task.takesRoom,
                    isVacating: isVacating, isStandby: task.isWaitingStandby))
        }
        entries = entries.mapValues { $0.sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) } }
    }

    /// The node of the slot's task that is still meant to run, or else of its latest task.
    func lastNode(of task: SwarmTask) -> ObjectID? { servingNode(of: task) ?? entries[Key(task)]?.last?.node }

    /// The node of the task that goes on running until this one replaces it.
    func servingNode(of task: SwarmTask) -> ObjectID? { entries[Key(task)]?.first(where: \.takesRoom)?.node }

    /// The tasks that stop before this standby starts.
    func predecessors(of task: SwarmTask) -> [ObjectID] { entries[Key(task)]?.filter(\.takesRoom).map(\.id) ?? [] }

    /// The node of each task whose standby has been placed, and that standby's node.
    var handovers: [(from: ObjectID, to: ObjectID)] {
        entries.values.flatMap { slot -> [(from: ObjectID, to: ObjectID)] in
            guard let standby = slot.last(where: \.isStandby) else { return [] }
            return slot.filter { $0.takesRoom && !$0.isStandby }.map { ($0.node, standby.node) }
        }
    }

    /// Whether the node still runs a task of the slot that a new task's start would not wait for: one that a scale-down
    /// has removed, or one that was given up while the node was down. Both would use the same volumes.
    func isVacating(_ task: SwarmTask, _ node: ObjectID) -> Bool {
        entries[Key(task)]?.contains { $0.isVacating && $0.node == node } == true
    }
}
