/// Whether a service works, as far as the swarm has seen. `ServiceJudge` computes it, and it is never stored.
package struct ServiceVerdict: Sendable, Hashable, Codable {
    /// It is no enumeration, because a later release may send other states.
    package struct State: RawRepresentable, Sendable, Hashable, Codable {
        package let rawValue: String

        package init(rawValue: String) { self.rawValue = rawValue }

        /// All tasks serve, and pass a check.
        package static let healthy: Self = Self(rawValue: "healthy")
        /// All tasks serve, but nothing checks them.
        package static let running: Self = Self(rawValue: "running")
        package static let starting: Self = Self(rawValue: "starting")
        /// Some clients get an answer.
        package static let degraded: Self = Self(rawValue: "degraded")
        /// Tasks serve, but none of the service's ports and routes leads to one.
        package static let unreachable: Self = Self(rawValue: "unreachable")
        package static let down: Self = Self(rawValue: "down")
        package static let unknown: Self = Self(rawValue: "unknown")
        package static let stopped: Self = Self(rawValue: "stopped")
        package static let completed: Self = Self(rawValue: "completed")
        package static let scheduled: Self = Self(rawValue: "scheduled")
        package static let failed: Self = Self(rawValue: "failed")
        package static let external: Self = Self(rawValue: "external")
    }

    package var state: State
    package var reason: StatusReason?
    /// It quotes no task's output, so every caller that sees the service may read it.
    package var message: String?
    package var remedy: String?
    /// The ports on which some task does not listen. Nil if there are none.
    package var missingPorts: [TaskPort]?
    /// True if the image and the command show that one of them is meant to be open.
    package var isServer: Bool?

    package init(_ state: State, _ reason: StatusReason? = nil, _ message: String? = nil, remedy: String? = nil) {
        (self.state, self.reason, self.message, self.remedy) = (state, reason, message, remedy)
    }

    package var isProblem: Bool { [.degraded, .unreachable, .down, .failed].contains(state) }

    enum CodingKeys: String, CodingKey {
        case state = "State", reason = "Reason", message = "Message", remedy = "Remedy", missingPorts = "MissingPorts"
        case isServer = "Server"
    }
}
