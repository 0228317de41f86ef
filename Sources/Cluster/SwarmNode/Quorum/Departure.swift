import Consensus
import Membership
import SwarmCore
import SwarmModel

/// How long a node that leaves the swarm waits to be removed from consensus.
///
/// A manager that leaves keeps voting, because its own removal needs a majority of the old voters. It waits for as
/// long as other managers respond and could go on without it.
struct Departure: Sendable {
    private var givesUpAt: Instant
    private let limit: Instant
    private(set) var hasGivenUp = false

    init(at now: Instant) {
        (givesUpAt, limit) = (now + NodeMachine.farewellTimeout, now + NodeMachine.departureTimeout)
    }

    var nextDeadline: Instant? { hasGivenUp ? nil : givesUpAt }

    mutating func extend(at now: Instant) { givesUpAt = min(now + NodeMachine.farewellTimeout, limit) }
    mutating func discount(stall: Duration) { givesUpAt = min(givesUpAt + stall, limit) }
    mutating func check(at now: Instant) { if givesUpAt <= now { hasGivenUp = true } }
}

extension NodeMachine {
    /// A node that leaves waits this long for a response from the other managers.
    package static let farewellTimeout: Duration = .seconds(5)
    /// The longest time from `.leave` until ``mayGo``.
    package static let departureTimeout: Duration = .seconds(30)

    /// Whether a node that leaves may stop: its peers were told and no quorum needs its vote, or waiting is useless.
    package var mayGo: Bool {
        departure?.hasGivenUp == true || hasSaidFarewell && !isLeader && !isManager && !mayBeNeeded
    }

    mutating func leave(at now: Instant, time: Timestamp) -> [NodeEffect] {
        if departure == nil { departure = Departure(at: now) }
        leftNodes.insert(nodeID)
        manager?.nodesToCheck = .all
        var effects = absorb(agent.receive(.leave, at: time), at: now, time)
        effects += hear(.leave, at: now, time: time)
        if raft.isLeader {
            effects += interpret(raft.receive(.transferLeadership(to: nil), at: now), at: now, time)
        }
        return effects
    }

    /// Called for each consensus message, which shows that another manager is running.
    mutating func extendDeparture(at now: Instant) {
        guard departure != nil, isManager, raft.membership.keepsQuorum(without: leftNodes, dead: deadNodes) else {
            return
        }
        departure?.extend(at: now)
    }
}

extension ClusterConfiguration {
    /// Whether a majority of the remaining voters is alive once all of `leaving` are removed.
    ///
    /// Managers that leave together are judged together. Each one alone would count the others as lost votes, none
    /// would be removed, and they would take the quorum with them.
    func keepsQuorum(without leaving: Set<ObjectID>, dead: Set<ObjectID>) -> Bool {
        let remaining = voters.subtracting(leaving.map(NodeMachine.memberID))
        return remaining.subtracting(dead.map(NodeMachine.memberID)).count > remaining.count / 2
    }
}
