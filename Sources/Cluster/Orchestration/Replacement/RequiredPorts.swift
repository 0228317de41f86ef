import Admission
import Store
import SwarmModel

/// Keeps an update from trading a task that clients can reach for one that they cannot. See also ``PortRelease``.
struct RequiredPorts {
    /// For each port, the versions with a task that serves it.
    private var versions: [TaskPort: [TaskSpec]] = [:]

    /// The ports that a slot's task does not serve, and what else decides whether it leaves them to other tasks.
    struct Closed: Sendable, Equatable {
        let ports: [TaskPort]
        let spec: TaskSpec
        let required: [TaskPort]?

        init?(in slot: Slot) {
            guard let task = slot.tasks.first(where: \.isServing), let seen = task.status.listeners else { return nil }
            ports = seen.missing.map(\.port).filter { WayIn.served(on: $0, by: task).isEmpty }
            guard !ports.isEmpty else { return nil }
            (spec, required) = (task.spec, task.requiredPorts)
        }
    }

    /// It can answer only for `slots`.
    init(of service: Service, for slots: some Sequence<Slot>, in store: ObjectStore) {
        guard slots.contains(where: { Closed(in: $0) != nil }) else { return }
        store.forEachTask(ofService: service.id) { task in
            guard task.isServing else { return }
            for port in Self.served(by: task) where versions[port]?.contains(task.spec) != true {
                versions[port, default: []].append(task.spec)
            }
        }
    }

    /// The ports that the slot's task leaves to other tasks, as one does that waits for a lock.
    func standbyPorts(of slot: Slot) -> [TaskPort] {
        guard let closed = Closed(in: slot) else { return [] }
        return closed.ports.filter { port in
            versions[port].map { $0.contains(closed.spec) || closed.required?.contains(port) == false } ?? false
        }
    }

    /// The ports of `new` that take over from one on which its slot was seen to listen, apart from `standbyPorts`.
    /// Nil if there are neither.
    ///
    /// After a failed update, the slot's earlier tasks tell. Otherwise a second bad version would pass.
    static func of(_ new: SwarmTask, in slot: Slot, standbyPorts: [TaskPort]) -> [TaskPort]? {
        func expected(of task: SwarmTask) -> [TaskPort] {
            served(by: task) + (task.lacksRequiredPorts ? task.requiredPorts ?? [] : [])
        }
        let old: SwarmTask? = (slot.live + slot.tasks.reversed()).first { !expected(of: $0).isEmpty }
        let ports: [TaskPort] =
            old.map { of(new, replacing: $0, on: expected(of: $0).filter { !standbyPorts.contains($0) }) } ?? []
        return ports.isEmpty && standbyPorts.isEmpty ? nil : ports
    }

    static func served(by task: SwarmTask) -> [TaskPort] {
        (task.status.listeners?.ports ?? []).filter {
            $0.state == .open || !WayIn.served(on: $0.port, by: task).isEmpty
        }.map(\.port)
    }

    /// A service that has no other port, or routes to such a one, uses it for something else.
    static func withoutDebuggers(_ ports: [TaskPort], of task: SwarmTask) -> [TaskPort] {
        let others: [TaskPort] = ports.filter { !$0.isDebuggers || task.edgePorts?.contains($0) == true }
        return others.isEmpty ? ports : others
    }

    static func isUnreachable(_ task: SwarmTask) -> Bool {
        task.status.listeners.map { $0.missing.count == $0.ports.count } ?? (task.lackedListener != nil)
    }

    private static func of(_ new: SwarmTask, replacing old: SwarmTask, on open: [TaskPort]) -> [TaskPort] {
        // An update may send a published port, or the edge, to another target.
        let served: [PortConfig] = (old.endpoint?.spec.ports ?? []).filter {
            $0.publishedPort ?? 0 != 0 && TaskPort(targetOf: $0).map(open.contains) == true
        }
        var moved: [TaskPort] = (new.endpoint?.spec.ports ?? []).filter { port in
            served.contains { $0.publishedPort == port.publishedPort && $0.effectiveProtocol == port.effectiveProtocol }
        }.compactMap(TaskPort.init(targetOf:))
        let (before, after): (Set<TaskPort>, Set<TaskPort>) = (Set(old.edgePorts ?? []), Set(new.edgePorts ?? []))
        if before.subtracting(after).contains(where: open.contains) { moved += after.subtracting(before) }
        return withoutDebuggers(new.checkedPorts.filter { open.contains($0) || moved.contains($0) }, of: new)
    }

    /// Why an update waits for the task's ports, to follow its name.
    static func problem(of task: SwarmTask) -> String? {
        if let port = task.lackedListener {
            return "listens nowhere, although the previous version served port \(port)"
        }
        guard let seen = task.status.listeners, let required = task.requiredPorts else { return nil }
        let isAwaited: Bool =
            task.status.state == .running
            ? task.lacksRequiredPorts : task.status.reason == .notListening || !task.awaitedPorts.isEmpty
        return isAwaited ? seen.missing.first { required.contains($0.port) }.map(seen.problem) : nil
    }
}
