/// What the leader has made of a serving task's `primary.*` probe.
package enum TaskRole: String, Sendable, Codable {
    /// It gets the service's traffic. A service has at most one.
    case primary
    case replica
    /// It passes the probe too, and gets no traffic.
    case rival
    /// It does not serve, has not been probed yet, or makes a claim that does not count yet.
    case undecided
}

/// What a node has seen of a task's `primary.*` options.
package struct RoleReport: Sendable, Hashable, Codable {
    /// Why the probe fails; nil while it passes. All texts may quote a command's output.
    package var probeFailure: String?
    package var handOverFailure: String?
    /// What a task that passes the probe says is wrong with it, such as that it cannot commit. It keeps its role.
    package var warning: String?

    package init(probeFailure: String? = nil, warning: String? = nil) {
        self.probeFailure = probeFailure
        self.warning = warning
    }
}

extension TaskStatus {
    package var claimsPrimary: Bool { roleReport != nil && roleReport?.probeFailure == nil }
}

extension ServiceOptions {
    package var hasPrimaryProbe: Bool { self.primaryHTTP != nil || self.primaryCommand != nil }
}

extension SwarmTask {
    /// Nil if the task's version has no `primary.*` probe.
    package var role: TaskRole? { options.hasPrimaryProbe ? (isServing ? assignedRole : nil) ?? .undecided : nil }
}
