import SwarmModel

/// Keeps an update from trading a task that clients can reach for one that they cannot.
enum RequiredPorts {
    /// The ports of `new` that take over from one on which `old` was seen to listen. Nil if there are none.
    static func of(_ new: SwarmTask, replacing old: SwarmTask) -> [TaskPort]? {
        guard let seen = old.status.listeners else { return nil }
        // An update may send a published port, or the edge, to another target.
        let served: [PortConfig] = (old.endpoint?.spec.ports ?? []).filter {
            $0.publishedPort ?? 0 != 0 && TaskPort(targetOf: $0).map(seen.isOpen) == true
        }
        var moved: [TaskPort] = (new.endpoint?.spec.ports ?? []).filter { port in
            served.contains { $0.publishedPort == port.publishedPort && $0.effectiveProtocol == port.effectiveProtocol }
        }.compactMap(TaskPort.init(targetOf:))
        let (before, after): (Set<TaskPort>, Set<TaskPort>) = (Set(old.edgePorts ?? []), Set(new.edgePorts ?? []))
        if before.subtracting(after).contains(where: seen.isOpen) { moved += after.subtracting(before) }
        let ports: [TaskPort] = new.checkedPorts.filter { seen.isOpen($0) || moved.contains($0) }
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
