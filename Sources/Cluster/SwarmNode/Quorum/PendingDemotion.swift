import Consensus
import Store
import SwarmCore
import SwarmModel

/// The response to a demotion, held back until consensus no longer counts the node's vote.
///
/// An operator may switch the machine off as soon as `node demote` returns. The role in the store changes first and
/// the voters follow, so an earlier response could cost the quorum.
struct PendingDemotion: Sendable {
    /// After this time the response is sent anyway: the role is committed, and the voters follow when they can.
    static let timeout: Duration = .seconds(5)

    var member: MemberID
    var origin: RequestOrigin
    var response: ControlResponse
    var respondsAt: Instant
}

extension NodeMachine {
    /// Responds to a committed request, or holds the response if the request demoted a voter.
    mutating func respond(
        _ response: ControlResponse, to origin: RequestOrigin, after commit: Commit, at now: Instant
    ) -> [NodeEffect] {
        for change in commit.changes {
            guard case .node(let before)? = change.before, case .node(let after)? = change.after,
                before.spec.role == "manager", after.spec.role == "worker"
            else { continue }
            demotions.append(
                PendingDemotion(
                    member: Self.memberID(of: after.id), origin: origin, response: response,
                    respondsAt: now + PendingDemotion.timeout))
            return []
        }
        return answer(origin, .success(response))
    }

    mutating func finishDemotions(at now: Instant) -> [NodeEffect] {
        guard !demotions.isEmpty else { return [] }
        var effects: [NodeEffect] = []
        let pending = demotions
        demotions = []
        for demotion in pending {
            let isVoter = raft.membership(at: raft.commitIndex).isVoter(demotion.member)
            if isVoter, raft.isLeader, now < demotion.respondsAt {
                demotions.append(demotion)
            } else {
                effects += answer(demotion.origin, .success(demotion.response))
            }
        }
        return effects
    }
}
