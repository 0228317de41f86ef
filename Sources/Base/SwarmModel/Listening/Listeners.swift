/// What a task's node has found on the ports that clients are sent to.
package struct Listeners: Sendable, Hashable, Codable {
    /// How long a task may take to listen before that counts as a problem.
    package static let gracePeriod: Duration = .seconds(15)

    package enum State: String, Sendable, Codable {
        case open, closed, loopback
        /// The socket is bound to an address at which the traffic does not arrive, or accepts only IPv6.
        case otherAddress = "other-address"
    }

    package struct Port: Sendable, Hashable, Codable {
        package let port: TaskPort
        package let state: State
        /// Where the task listens instead.
        package let address: String?

        package init(_ port: TaskPort, _ state: State, address: String? = nil) {
            (self.port, self.state, self.address) = (port, state, address)
        }

        enum CodingKeys: String, CodingKey { case port = "Port", state = "State", address = "Address" }
    }

    package var ports: [Port]
    /// Some other sockets of the task, such as `0.0.0.0:8000`. Empty unless a port is closed.
    package var others: [String]
    /// Whether a port is not open although the grace period is over.
    package var isOverdue: Bool

    package init(_ ports: [Port], others: [String] = [], isOverdue: Bool = false) {
        (self.ports, self.others, self.isOverdue) = (ports, others, isOverdue)
    }

    package var missing: [Port] { ports.filter { $0.state != .open } }

    /// Whether a missing port is more than a task that has yet to listen anywhere.
    package var isNotable: Bool { isOverdue || missing.contains { reason(for: $0) != .notListening } }

    package func isOpen(_ port: TaskPort) -> Bool { ports.contains { $0.port == port && $0.state == .open } }

    package func reason(for port: Port) -> StatusReason {
        switch port.state {
        case .loopback: .loopbackOnly
        case .otherAddress: .wrongAddress
        case .open, .closed: others.isEmpty ? .notListening : .wrongPort
        }
    }

    /// What is wrong with a missing port, to follow the task's name.
    package func problem(of port: Port) -> String {
        guard port.state == .closed else {
            return "listens on port \(port.port) only at \(port.address ?? "another address"), "
                + "which clients cannot reach"
        }
        return "does not listen on port \(port.port)"
            + (others.isEmpty ? "" : ", but on " + others.joined(separator: ", "))
    }

    enum CodingKeys: String, CodingKey { case ports = "Ports", others = "Others", isOverdue = "Overdue" }
}
