import SwarmCore

/// Turns a manager's repeated stalls into the extra time that it asks the other managers to allow it.
///
/// Without that, each stall of a leader, or of a follower that the quorum needs, causes an election. The manager
/// reports it itself, because its peers cannot tell a stall from a crash, after which they must elect quickly.
struct Starvation: Sendable {
    /// Stalls are forgotten once there has been none for this long.
    static let memory: Duration = .seconds(120)

    private let threshold: Duration
    private var lastStallAt: Instant?
    private var longest: Duration = .zero
    /// Nil after a single stall, which may have been a migration or a snapshot of the machine.
    private(set) var allowance: Duration?

    init(electionTimeout: Duration) { threshold = electionTimeout / 3 }

    mutating func record(_ stall: Duration?, at now: Instant) {
        if let last = lastStallAt, now - last > Self.memory { (lastStallAt, longest, allowance) = (nil, .zero, nil) }
        guard let stall, stall >= threshold else { return }
        longest = max(longest, stall)
        if lastStallAt != nil { allowance = min(longest * 2, Overload.maximumAllowance) }
        lastStallAt = now
    }
}

extension PeerField where Value == Int64 {
    /// On Raft messages: the sender's ``NodeMachine/requestedAllowance``, in nanoseconds.
    static let stallAllowance: PeerField = PeerField("stall-allowance")
}
