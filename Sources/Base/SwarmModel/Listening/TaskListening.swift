/// What balancers know of a serving task's sockets. They prefer the tasks that have come furthest.
package struct TaskListening: Sendable, Hashable, Codable {
    /// How far a task has come beside the other tasks of its service. The best comes first.
    package enum Rank: Sendable, Comparable { case complete, behind, silent }

    package let open: [TaskPort]
    /// The task gets no traffic at all while another one serves any of these.
    package let awaited: [TaskPort]
    /// The published and routed ports on which it does not listen.
    package let closed: [TaskPort]
    /// True if it was not seen to listen anywhere.
    package let isSilent: Bool

    /// Fails if the task's node does not see its sockets.
    package init?(of task: SwarmTask, with status: TaskStatus) {
        guard let seen = status.listeners else {
            guard let own = status.ownPorts else { return nil }
            open = own.open
            awaited = own.missing
            closed = []
            isSilent = own.open.isEmpty
            return
        }
        let missing: [TaskPort] = seen.missing.map(\.port)
        let balanced: [TaskPort] =
            missing.isEmpty
            ? [] : (task.endpoint?.spec.ports ?? []).filter { !$0.isHostMode }.compactMap(TaskPort.init(targetOf:))
        // A task that has settled on some of its ports keeps their traffic.
        let hasSettled: Bool = seen.isOverdue && missing.count < seen.ports.count
        open = seen.ports.filter { $0.state == .open }.map(\.port)
        awaited = hasSettled ? [] : missing.filter { balanced.contains($0) || task.edgePorts?.contains($0) == true }
        closed = missing
        isSilent = seen.others.isEmpty && seen.ports.allSatisfy { $0.state == .closed || $0.state == .loopback }
    }

    /// `served` has the open ports of the tasks that it is compared with.
    package func rank(beside served: Set<TaskPort>) -> Rank {
        isSilent ? .silent : awaited.contains(where: served.contains) ? .behind : .complete
    }
}
