import SwarmModel

/// The task that has a slot's data: the one that has run the longest of those that still do, or the last one to end.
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
            let holder: SwarmTask? =
                started.first(where: \.isLive) ?? started.last { !$0.isStopped }
                ?? started.max { $0.status.timestamp < $1.status.timestamp }
            return holder.map { task in
                SlotHolder(
                    task: task, others: own.filter { $0.id != task.id && $0.isLive && $0.status.state >= .assigned })
            }
        }
    }
}

extension SwarmTask {
    /// A container that ran while its daemon was down has only an exit code.
    var hasStarted: Bool { runningSince != nil || status.startedContainer != nil }
}
