/// The size and the deadlines of a ``SharedPool``.
package struct PoolLimits: Sendable, Equatable {
    package enum Unit: Sendable { case places, bytes }

    /// What the pool limits, as a plural for messages: `backups on this node`.
    package let name: String
    package let unit: Unit
    /// The size of the pool, with the reserved part.
    package let places: Int
    /// The most that one owner holds, even while it is alone, because running work is not preempted.
    package let share: Int
    /// The part that only admins get.
    package let reserved: Int
    /// The most that admins hold together.
    package let adminShare: Int
    /// How many claims of one owner may wait.
    package let queue: Int
    /// How long a claim may wait.
    package let wait: Duration
    /// How long a claim may be held. Nil if the work has a deadline of its own.
    package let hold: Duration?

    /// Keep `places - reserved` at two shares or more, so that one owner never makes another wait.
    package init(
        _ name: String, unit: Unit = .places, places: Int, share: Int, reserved: Int, adminShare: Int? = nil,
        queue: Int = 0, wait: Duration = .zero, hold: Duration?
    ) {
        (self.name, self.unit, self.places, self.reserved) = (name, unit, places, reserved)
        self.share = max(1, min(share, places - reserved - 1))
        self.adminShare = min(adminShare ?? max(share, reserved), places)
        (self.queue, self.wait, self.hold) = (queue, wait, hold)
    }

    package func share(of owner: PoolOwner) -> Int { owner == .admin ? adminShare : share }

    /// For work that was ended at the deadline for holding.
    package var overdue: SwarmError {
        let limit: String = GoDuration.format((hold ?? .zero).wholeNanoseconds)
        return SwarmError(.deadlineExceeded, "it was stopped after \(limit), the time limit for \(name)")
    }

    func text(_ amount: Int) -> String {
        guard unit == .bytes else { return "\(amount)" }
        return amount >= 1 << 20 ? "\(amount >> 20) MiB" : "\(amount) bytes"
    }
}
