import Store
import SwarmModel

/// Keeps a replacement from stopping a service's only serving task while another task is on its way.
struct LastServingTask {
    private var serving: Set<ObjectID> = []
    /// The slots that do not serve, and have a task that is starting for the first time.
    private var starting: Set<SlotKey> = []
    /// The slots that do not serve, but may after a restart or an update.
    private var recovering: Set<SlotKey> = []
    private var evicted: Set<ObjectID> = []
    private let config: UpdateConfig
    private var slotCount: Int = 0

    init(of service: Service, slots: some Sequence<Slot>, nodes: Table<Node>) {
        config = service.rolloutConfig
        for slot in slots where !slot.current.isEmpty {
            slotCount += 1
            let own: [ObjectID] = slot.tasks.filter { $0.isServing(on: nodes[$0.nodeID ?? ""]) }.map(\.id)
            serving.formUnion(own)
            for task in slot.current where task.evictionDeadline != nil { evicted.insert(task.id) }
            guard own.isEmpty, !slot.isHeld else { continue }
            for task in slot.current where !task.isUnplaceable && task.missedDeadline != true {
                recovering.insert(slot.key)
                if task.startAfter == nil, task.status.state < .running { starting.insert(slot.key) }
            }
        }
    }

    /// The deadline of the update or the drain limits this wait.
    func holdsBack(_ replacement: TaskReplacement) -> Bool {
        guard serving == [replacement.predecessor] else { return false }
        guard !evicted.contains(replacement.predecessor) else { return !starting.isEmpty }
        // The user may ask to replace all tasks at once, or to go on whatever fails.
        guard replacement.order == .stopFirst, config.parallelism > 0, config.parallelism < slotCount else {
            return false
        }
        return !(config.action == "continue" ? starting : recovering).isEmpty
    }

    mutating func noteHandover(from task: ObjectID, in slot: SlotKey) {
        serving.remove(task)
        starting.insert(slot)
        recovering.insert(slot)
    }
}
