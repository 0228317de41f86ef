package import Consensus
import Store
package import SwarmCore
package import SwarmModel

/// The state of consensus as one manager sees it, for metrics.
package struct ConsensusStatus: Sendable {
    package struct Follower: Sendable {
        package var nodeID: ObjectID
        /// How many entries of the leader's log it has not confirmed.
        package var lag: UInt64
        package var lastHeard: Instant
    }

    package var term: Term
    package var lastIndex: LogIndex
    package var commitIndex: LogIndex
    /// The last transaction in the store. Elections and changes of membership are committed, but are no transactions.
    package var appliedIndex: LogIndex
    package var logBytes: Int
    package var hasLeader: Bool
    package var voters: Int
    /// The voters whose daemon responds to gossip, this one included.
    package var reachableVoters: Int
    /// Empty unless this manager leads.
    package var followers: [Follower]
    /// How much longer than usual this manager would wait for a silent leader. On the leader, what it asks for.
    package var electionDelay: Duration
}

extension NodeMachine {
    package var consensusStatus: ConsensusStatus {
        let followers = raft.followers.compactMap { member, matched, lastHeard in
            nodeIDs[member].map {
                ConsensusStatus.Follower(
                    nodeID: $0, lag: raft.log.lastIndex - min(matched, raft.log.lastIndex), lastHeard: lastHeard)
            }
        }
        let delay: Duration? = raft.isLeader ? requestedAllowance : raft.leader.flatMap { raft.allowances[$0] }
        return ConsensusStatus(
            term: term, lastIndex: raft.log.lastIndex, commitIndex: commitIndex, appliedIndex: store.index,
            logBytes: raft.log.bytes, hasLeader: raft.leader != nil, voters: voters.count,
            reachableVoters: quorumStatus.running.intersection(voters).count, followers: followers,
            electionDelay: delay ?? .zero)
    }
}
