package import SwarmModel

/// A socket on which a task accepts connections or datagrams.
package struct BoundSocket: Sendable, Hashable {
    package let port: TaskPort
    /// `0.0.0.0` also for an IPv6 socket that accepts IPv4 on all addresses. `::` accepts only IPv6.
    package let address: String

    package init(_ address: String, _ port: TaskPort) { (self.address, self.port) = (address, port) }

    fileprivate var isLoopback: Bool { address.hasPrefix("127.") || address == "::1" }
    /// Whether other containers can connect to it.
    var isReachable: Bool { !isLoopback && !(port.isUDP && port.isEphemeral) }
    /// Whether it is a server's socket that only the task itself can reach.
    var isPrivate: Bool { isLoopback && !port.isUDP && address != PortWatch.resolverAddress }
    fileprivate var host: String { address.contains(":") ? "[\(address)]" : address }
}

/// The ports of one task on which its node looks for listeners.
package struct PortWatch: Sendable, Equatable {
    /// For a task that has no ports to check, the node finds its `OwnPorts`.
    package struct Search: Sendable, Equatable {
        let ignored: [TaskPort]
        /// How much longer the task waits for the other tasks' ports; nil if it awaits none.
        package let wait: Duration?

        package init(ignoring ignored: [TaskPort] = [], wait: Duration? = nil) {
            self.ignored = ignored
            self.wait = wait
        }

        /// Ports that the kernel has chosen differ from task to task, so they count only if there are no others.
        func ports(among sockets: [BoundSocket]) -> [TaskPort] {
            let all: Set<TaskPort> = Set(sockets.filter(\.isReachable).map(\.port)).subtracting(ignored)
            let fixed: [TaskPort] = TaskPort.withoutRanges(all.filter { !$0.isEphemeral })
            return Array(fixed.isEmpty ? all.sorted().prefix(1) : fixed.prefix(TaskPort.maximumChecked))
        }
    }

    private static let maximumOthers: Int = 4
    /// The embedded DNS server has sockets in every task.
    fileprivate static let resolverAddress: String = "127.0.0.11"

    package let containerID: String
    /// Nil on the host's network.
    package let namespace: String?
    /// For each port, the task's addresses at which its traffic arrives, as far as they are known.
    package let ports: [TaskPort: Set<String>]
    /// The grace period begins again when the task has started.
    package let isStarting: Bool
    /// Set in place of `ports`.
    package var search: Search?

    package init(containerID: String, namespace: String?, ports: [TaskPort: Set<String>], isStarting: Bool) {
        (self.containerID, self.namespace, self.ports, self.isStarting) = (containerID, namespace, ports, isStarting)
    }

    package func listeners(among all: [BoundSocket], isLate: Bool) -> Listeners {
        let sockets: [BoundSocket] = Set(all).filter { $0.address != Self.resolverAddress }
            .sorted { ($0.isLoopback ? 1 : 0, $0.port, $0.address) < ($1.isLoopback ? 1 : 0, $1.port, $1.address) }
        let states: [Listeners.Port] = ports.keys.sorted().map { port in
            state(of: port, sockets.filter { $0.port == port })
        }
        let others: [String] = sockets.filter {
            ports[$0.port] == nil && !($0.port.isUDP && $0.port.isEphemeral)
        }.prefix(Self.maximumOthers).map { "\($0.host):\($0.port)" }
        return Listeners(
            states, others: states.contains { $0.state == .closed } ? others : [],
            isOverdue: isLate && states.contains { $0.state != .open })
    }

    private func state(of port: TaskPort, _ sockets: [BoundSocket]) -> Listeners.Port {
        guard let first = sockets.first else { return Listeners.Port(port, .closed) }
        guard !first.isLoopback else { return Listeners.Port(port, .loopback, address: first.host) }
        let addresses: [String] = sockets.filter { !$0.isLoopback && !$0.address.contains(":") }.map(\.address)
        if addresses.contains("0.0.0.0") || !addresses.isEmpty && ports[port]?.isSubset(of: addresses) == true {
            return Listeners.Port(port, .open)
        }
        return Listeners.Port(port, .otherAddress, address: first.host + (addresses.isEmpty ? " without IPv4" : ""))
    }
}
