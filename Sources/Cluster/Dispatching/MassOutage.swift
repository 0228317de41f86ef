import SwarmCore

/// Notices that most nodes are silent at once. The leader's own link is then the likelier fault, and the few nodes that
/// are left could hardly take all tasks, so that time does not count as any node's silence.
struct MassOutage: Sendable {
    /// At most this many replacement delays are discounted, so that nodes that are really lost go down in the end.
    static let maximumDelays: Int = 3

    private(set) var isActive: Bool = false
    private var lastSeenAt: Instant?

    /// `total` counts the nodes that are not down, with the leader.
    mutating func update(silent: Int, of total: Int, at now: Instant) {
        let wasActive: Bool = isActive
        isActive = silent * 2 > total
        // Nodes return one by one, and the last of them get their whole delay from here.
        if isActive || wasActive { lastSeenAt = now }
    }

    /// When the silence of a node starts to count.
    func startOfSilence(lastHeard: Instant, delay: Duration) -> Instant {
        min(max(lastSeenAt ?? lastHeard, lastHeard), lastHeard + delay * Self.maximumDelays)
    }
}
