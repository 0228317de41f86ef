import Store
import SwarmCore
import SwarmModel

/// The place of one task of a service: a number for replicated services, a node for global ones.
enum SlotKey: Hashable, Comparable {
    case number(Int)
    case node(ObjectID)
    /// For a sidecar: a task of its partner.
    case partner(ObjectID)

    init(_ task: SwarmTask, isGlobal: Bool) {
        self = task.partnerID.map(Self.partner) ?? (isGlobal ? .node(task.nodeID ?? "") : .number(task.slot ?? 0))
    }
}

/// All tasks of one place, oldest first, without those that are to be removed.
struct Slot {
    var key: SlotKey
    var tasks: [SwarmTask]

    /// Tasks that are meant to run now or soon.
    var current: [SwarmTask] { tasks.allSatisfy { $0.isCurrent } ? tasks : tasks.filter { $0.isCurrent } }
    var live: [SwarmTask] { tasks.filter { $0.isLive } }
    var isBeingReplaced: Bool {
        tasks.count { $0.isLive } > 1 || tasks.contains { $0.isReplacing || $0.move?.state == .started }
    }
    var hasPrimary: Bool { tasks.contains { $0.isLive && ($0.status.claimsPrimary || $0.isHandingOver == true) } }
    var newest: SwarmTask? { tasks.last }
    var isRunning: Bool { tasks.contains { $0.isCurrent && $0.status.state == .running } }

    func isFilled(under spec: ServiceSpec) -> Bool { !current.isEmpty || RestartDecision.isRetired(self, spec: spec) }

    /// A service's tasks by place; removed ones are left out.
    static func group(_ tasks: [SwarmTask], isGlobal: Bool) -> [SlotKey: Slot] {
        var slots: [SlotKey: Slot] = [:]
        // Positions are sorted, not tasks, which are large.
        var order: [(createdAt: Timestamp, id: ObjectID, position: Int)] = []
        order.reserveCapacity(tasks.count)
        for (position, task) in tasks.enumerated() where task.desiredState != .remove {
            order.append((task.createdAt, task.id, position))
        }
        order.sort { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
        for (_, _, position) in order {
            let task = tasks[position]
            let key = SlotKey(task, isGlobal: isGlobal)
            slots[key, default: Slot(key: key, tasks: [])].tasks.append(task)
        }
        return slots
    }
}

extension SwarmTask {
    /// Whether the manager still wants this task to run (or to complete, for jobs).
    var isCurrent: Bool { desiredState <= .complete }
    /// Whether nothing of it runs and nothing will.
    var isStopped: Bool { status.state.isTerminal }
    var isLive: Bool { isCurrent && !isStopped }
    /// Whether the task has been refused a node or an address.
    var isUnplaceable: Bool { status.state < .assigned && status.err != nil }
}

extension Node {
    /// Whether tasks may stay on this node: it is not known to be down and is not being drained.
    var mayKeepTasks: Bool { status.state != "down" && spec.availability != "drain" }
}
