package import SwarmCore

/// Marks a service or a task that is cut off from all networks and kept for inspection.
package struct Quarantine: Sendable, Hashable, Codable {
    /// The kind of resource that requests name. No such resource is stored: the leader marks the object itself.
    package static let kind = "quarantine"

    package var since: Timestamp
    package var reason: String?
    /// True on a task that is quarantined only because its service is.
    package var isInherited: Bool?
    /// True if a caller with a stack limit set it. Such callers can end no other quarantine.
    package var isByStack: Bool?

    package init(since: Timestamp, reason: String? = nil) { (self.since, self.reason) = (since, reason) }

    /// The mark that the tasks of a quarantined service get.
    package var inherited: Quarantine {
        var copy = self
        copy.isInherited = true
        return copy
    }

    package func binds(_ caller: Principal) -> Bool { caller.stacks != nil && isByStack != true }

    /// Throws if the quarantine is not the caller's to end. `action` is as in `remove service web`.
    package func permit(_ caller: Principal, to action: String) throws(SwarmError) {
        guard binds(caller) else { return }
        throw SwarmError(
            .permissionDenied,
            "\(caller) cannot \(action): an operator of the whole swarm has set a quarantine. Ask one to release it")
    }

    enum CodingKeys: String, CodingKey {
        case since = "Since", reason = "Reason", isInherited = "Inherited", isByStack = "ByStack"
    }
}
