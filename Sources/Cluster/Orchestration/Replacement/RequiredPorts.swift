import SwarmModel

/// Keeps an update from trading a task that clients can reach for one that they cannot.
enum RequiredPorts {
    /// The ports of `new` that take over from one on which its slot was seen to listen. Nil if there are none.
    ///
    /// After a failed update, the slot's earlier tasks tell. Otherwise a second bad version would pass.
    static func of(_ new: SwarmTask, in slot: Slot) -> [TaskPort]? {
        func served(by task: SwarmTask) -> [TaskPort] {
            let open: [TaskPort] = (task.status.listeners?.ports ?? []).filter { $0.state == .open }.map(\.port)
            return task.lacksRequiredPorts ? task.requiredPorts ?? [] : open
        }
        guard let old = (slot.live + slot.tasks.reversed()).first(where: { !served(by: $0).isEmpty }) else {
            return nil
        }
        return of(new, replacing: old, on: served(by: old))
    }

    static func isUnreachable(_ task: SwarmTask) -> Bool {
        task.status.listeners.map { $0.missing.count == $0.ports.count } == true
    }

    private static func of(_ new: SwarmTask, replacing old: SwarmTask, on open: [TaskPort]) -> [TaskPort]? {
        // An update may send a published port, or the edge, to another target.
        let served: [PortConfig] = (old.endpoint?.spec.ports ?? []).filter {
            $0.publishedPort ?? 0 != 0 && TaskPort(targetOf: $0).map(open.contains) == true
        }
        var moved: [TaskPort] = (new.endpoint?.spec.ports ?? []).filter { port in
            served.contains { $0.publishedPort == port.publishedPort && $0.effectiveProtocol == port.effectiveProtocol }
        }.compactMap(TaskPort.init(targetOf:))
        let (before, after): (Set<TaskPort>, Set<TaskPort>) = (Set(old.edgePorts ?? []), Set(new.edgePorts ?? []))
        if before.subtracting(after).contains(where: open.contains) { moved += after.subtracting(before) }
        let ports: [TaskPort] = new.checkedPorts.filter { open.contains($0) || moved.contains($0) }
        return ports.isEmpty ? nil : ports
    }

    /// Why an update waits for the task's ports, to follow its name.
    static func problem(of task: SwarmTask) -> String? {
        guard let seen = task.status.listeners, let required = task.requiredPorts else { return nil }
        let isAwaited: Bool =
            task.status.state == .running
            ? task.lacksRequiredPorts : task.status.reason == .notListening || !task.awaitedPorts.isEmpty
        return isAwaited ? seen.missing.first { required.contains($0.port) }.map(seen.problem) : nil
    }
}
