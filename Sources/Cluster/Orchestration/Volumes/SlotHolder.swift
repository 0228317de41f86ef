import SwarmModel

/// The task that has a slot's data: the oldest of those that still run, or else the last one that had any.
struct SlotHolder {
    let task: SwarmTask
    /// The slot's other tasks that are meant to run, and have a node.
    let others: [SwarmTask]

    var findings: [MountFinding] { task.status.mounts ?? [] }

    /// `tasks` are in the order of their creation. A slot in which no task has started has no holder.
    static func all(among tasks: [SwarmTask], of service: Service) -> [SlotHolder] {
        let slots: [SlotKey: [SwarmTask]] = Dictionary(grouping: tasks) { SlotKey($0, isGlobal: service.spec.isGlobal) }
        return slots.sorted { $0.key < $1.key }.compactMap { _, own in
            let started: [SwarmTask] = own.filter(\.hasStarted)
            let former: [SwarmTask] = started.filter(\.hasFilledSlot)
            let holder: SwarmTask? =
                started.first(where: \.isLive) ?? started.last { !$0.isStopped }
                ?? former.last(where: \.hasFoundData) ?? former.last ?? started.last
            return holder.map { task in
                SlotHolder(
                    task: task, others: own.filter { $0.id != task.id && $0.isLive && $0.status.state >= .assigned })
            }
        }
    }
}

extension SwarmTask {
    /// It is false for a task that has only run beside the slot's own.
    fileprivate var hasFilledSlot: Bool {
        isCanary != true && (replacement?.order != .startFirst || replacement?.outcome == .completed)
    }

    /// A container that ran while its daemon was down has only an exit code.
    var hasStarted: Bool { runningSince != nil || status.startedContainer != nil }
}
