import SwarmCore

/// How a member of a large cluster probes: it watches the next living member in the order of identifiers.
///
/// Random probes leave some member unprobed for several intervals. On a ring each is probed once in a period, so half
/// the probes find a death as soon on average, and sooner at worst. Small clusters need the frequent probes as evidence
/// of life, because their suspicions are too short to outlast a pause.
struct RingWatch: Sendable {
    static let smallestCluster: Int = 16
    /// The period, in probe intervals.
    static let intervals: Int = 2
    /// While no rumour goes round and no probe is late, only one in so many periodic exchanges is made.
    private static let quietExchangeTurns: Int = 6

    var dueAt: Instant = .zero
    private var skippedExchanges: Int = 0
    private var isDisturbed: Bool = false

    mutating func disturb() { isDisturbed = true }

    /// Whether the exchange that is due is worth its TLS handshake.
    mutating func takeExchangeTurn() -> Bool {
        skippedExchanges = exchange(&isDisturbed, with: false) ? 0 : (skippedExchanges + 1) % Self.quietExchangeTurns
        return skippedExchanges == 0
    }

}
