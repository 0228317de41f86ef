import Admission
import Execution
import SwarmCore
import SwarmModel

/// The tasks of this node whose sockets are being read.
struct PortWatches: Sendable {
    private var watches: [ObjectID: PortWatch] = [:]

    /// Returns nil if the task's watch stays as it is. `namespaces` is the directory of the network namespaces.
    mutating func update(
        _ id: ObjectID, _ machine: TaskMachine?, _ task: SwarmTask?, _ namespaces: String
    ) -> AgentEffect? {
        var watch: PortWatch?
        if let machine, machine.isProbed, let task, task.partnerID == nil {
            watch = Self.watch(of: task, machine, namespaces)
        }
        guard watch != watches[id] else { return nil }
        let hasJustStarted: Bool = watches[id]?.isStarting == true
        watches[id] = watch
        let isInGrace: Bool = machine?.status.listeners.map { !$0.isOverdue && !$0.missing.isEmpty } == true
        return .watchPorts(task: id, watch, hasHadTime: !isInGrace && !hasJustStarted && watch?.search == nil)
    }

    private static func watch(of task: SwarmTask, _ machine: TaskMachine, _ namespaces: String) -> PortWatch? {
        let ports: [TaskPort: Set<String>] = task.checkedPorts.reduce(into: [:]) { all, port in
            all[port] = Set(WayIn.allCases.compactMap { $0.address(for: port, of: task) })
        }
        guard !ports.isEmpty || task.hasOwnPorts else { return nil }
        let isOnHost: Bool = task.spec.networks?.contains { $0.target == "host" } == true
        var watch = PortWatch(
            containerID: machine.containerID, namespace: isOnHost ? nil : namespaces + "/" + machine.containerID,
            ports: ports, isStarting: machine.status.state < .running)
        guard ports.isEmpty else { return watch }
        let isWaiting: Bool = machine.status.ownPorts?.awaited.isEmpty == false
        watch.search = PortWatch.Search(
            ignoring: task.options.readyIgnorePorts, wait: isWaiting ? task.ownPortsWait : nil)
        return watch
    }
}
