import SwarmCore

extension RaftMachine {
    /// A member waits longer for a starved leader, or candidate that has its vote. A starved member campaigns last.
    var campaignDeadline: Instant? {
        guard !allowances.isEmpty else { return electionDeadline }
        let own: Duration = allowances[id] == nil ? .zero : configuration.electionJitter
        let awaited: MemberID? = leader ?? (role == .preCandidate ? nil : hardState.vote)
        return electionDeadline.map { $0 + own + (awaited.flatMap { allowances[$0] } ?? .zero) }
    }

    /// Postpones every timeout that measures a peer's silence by `stall`, a time in which this process did not run.
    ///
    /// Safety does not depend on these timeouts: reads are confirmed by a round of heartbeats, not by a lease.
    package mutating func discount(stall: Duration) {
        electionDeadline = electionDeadline.map { $0 + stall }
        leaderHeardAt = leaderHeardAt.map { $0 + stall }
        progress = progress.mapValues { follower in
            var follower = follower
            follower.lastHeard = follower.lastHeard + stall
            return follower
        }
        if let limit = transfer?.abandonsAt { transfer?.abandonsAt = limit + stall }
        if let limit = change?.catchUpBy { change?.catchUpBy = limit + stall }
    }
}
