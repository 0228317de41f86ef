import Store
import SwarmCore
import SwarmModel

/// The nodes that the earlier tasks of a service's slots were given to. It reads only the slots that it is asked about.
struct SlotHistory {
    private var service: ObjectID = ""
    /// Nil if no rule needs the history.
    private var store: ObjectStore?

    init() {}

    init(of service: ObjectID, in store: ObjectStore) { (self.service, self.store) = (service, store) }

    /// The node of the slot's task that is still meant to run, or else of its latest task.
    func lastNode(of task: SwarmTask) -> ObjectID? { servingNode(of: task) ?? placed(inSlotOf: task).last?.nodeID }

    /// The node of the task that goes on running until this one replaces it.
    func servingNode(of task: SwarmTask) -> ObjectID? { placed(inSlotOf: task).first(where: \.takesRoom)?.nodeID }

    /// The tasks that stop before this standby starts.
    func predecessors(of task: SwarmTask) -> [ObjectID] { placed(inSlotOf: task).filter(\.takesRoom).map(\.id) }

    /// The node of each task whose standby has been placed, and that standby's node.
    var handovers: [(from: ObjectID, to: ObjectID)] {
        let slots: [[SwarmTask]] = store?.lookups.placement.sharedSlots(of: service).map(placed(among:)) ?? []
        return slots.flatMap { slot -> [(from: ObjectID, to: ObjectID)] in
            guard let target = slot.last(where: \.isWaitingStandby)?.nodeID else { return [] }
            return slot.filter { $0.takesRoom && !$0.isWaitingStandby }.compactMap(\.nodeID).map { ($0, target) }
        }
    }

    /// Whether the node still runs a task of the slot that a new task's start would not wait for: one that a scale-down
    /// has removed, or one that was given up while the node was down. Both would use the same volumes.
    func isVacating(_ task: SwarmTask, _ node: ObjectID) -> Bool {
        placed(inSlotOf: task).contains {
            $0.nodeID == node && $0.holdsResources && ($0.desiredState == .remove || $0.isAbandoned == true)
                && !$0.writableStorage.isEmpty
        }
    }

    private func placed(inSlotOf task: SwarmTask) -> [SwarmTask] {
        placed(among: store?.lookups.placement.tasks(inSlotOf: task) ?? [])
    }

    /// Oldest first.
    private func placed(among ids: [ObjectID]) -> [SwarmTask] {
        ids.compactMap { store?.tasks[$0] }.filter { $0.nodeID != nil && $0.status.state >= .assigned }
            .sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
    }
}
