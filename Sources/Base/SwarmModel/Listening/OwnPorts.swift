/// What a task without published or routed ports listens on.
package struct OwnPorts: Sendable, Hashable, Codable {
    /// A task awaits the other tasks' ports for this long at most, because its version may have given them up.
    package static let longestWait: Duration = .seconds(60)

    /// Other containers can reach these.
    package var open: [TaskPort]
    /// All serving tasks listened on these when this one started. The list is emptied when the wait ends.
    package var awaited: [TaskPort]

    package init(open: [TaskPort] = [], awaited: [TaskPort] = []) {
        self.open = open
        self.awaited = awaited
    }

    package var missing: [TaskPort] { awaited.filter { !open.contains($0) } }

    enum CodingKeys: String, CodingKey { case open = "Open", awaited = "Awaited" }
}

extension SwarmTask {
    /// Whether its node reports ``OwnPorts``. Where a probe finds a primary, that alone decides who gets traffic.
    package var hasOwnPorts: Bool {
        networksAttachments?.isEmpty == false && jobIteration == nil && partnerID == nil && !isAttachment
            && !options.hasPrimaryProbe && checkedPorts.isEmpty
    }

    /// How long the running task waits for ``OwnPorts/awaited``. The wait never makes an update miss its deadline.
    package var ownPortsWait: Duration {
        guard options.updateRequireListening else { return .zero }
        return options.updateDeadline.map { min($0 / 2, OwnPorts.longestWait) } ?? OwnPorts.longestWait
    }
}
