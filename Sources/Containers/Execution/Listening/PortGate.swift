import SwarmModel

/// Keeps a starting task out of traffic until it listens where the task that it replaces does.
struct PortGate: Sendable, Equatable {
    private let checked: [TaskPort]
    private let awaited: [TaskPort]
    let hasOwnPorts: Bool

    init(_ task: SwarmTask) {
        (checked, awaited) = (task.checkedPorts, task.awaitedPorts)
        hasOwnPorts = task.hasOwnPorts
    }

    var hasPorts: Bool { !checked.isEmpty }

    /// A process that has just started listens nowhere.
    var initialListeners: Listeners? { hasPorts ? Listeners(checked.map { Listeners.Port($0, .closed) }) : nil }

    /// Returns whether the task must wait, and keeps the reason in its error. Unknown sockets hold nothing back.
    func holds(_ status: inout TaskStatus) -> Bool {
        guard status.state == .starting else { return false }
        let port: Listeners.Port? = status.listeners?.missing.first { awaited.contains($0.port) }
        if status.err == nil || status.reason == .notListening {
            let notable: Listeners? = status.listeners.flatMap { $0.isNotable ? $0 : nil }
            status.setError(port.flatMap { notable?.problem(of: $0) }, .notListening)
        }
        return port != nil
    }
}
