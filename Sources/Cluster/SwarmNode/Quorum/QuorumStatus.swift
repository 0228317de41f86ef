import Consensus
import Dispatching
import Membership
import Store
import SwarmCore
import SwarmModel

/// What a node without a leader knows about the managers, and the advice that follows from it.
struct QuorumStatus: Sendable {
    /// Clients match on these words, which are Docker's.
    static let noLeader = "rpc error: code = Unknown desc = The swarm does not have a leader."
    private static let tooFewManagers =
        "It's possible that too few managers are online. Make sure more than half of the managers are online."

    var configuration: ClusterConfiguration
    /// Managers whose daemon responds.
    var running: Set<MemberID> = []
    /// Managers whose host responds although their daemon does not.
    var stopped: Set<MemberID> = []
    var names: [MemberID: String] = [:]

    var error: SwarmError { SwarmError(.notLeader, "\(Self.noLeader) \(advice)") }

    private var advice: String {
        let voters = configuration.voters.union(configuration.outgoing)
        guard !voters.isEmpty else { return Self.tooFewManagers }
        let count = "\(voters.intersection(running).count) of \(voters.count) managers"
        if configuration.hasQuorum(running.contains) {
            return "The quorum is not lost as far as this node knows: \(count) were running when last seen. Try again. "
                + "If this persists, check the managers' load and disks, and the connections between them."
        }
        if configuration.hasQuorum(running.union(stopped).contains) {
            return "\(Self.tooFewManagers) The hosts of these managers are up, but swarmd does not respond: "
                + "\(list(voters.intersection(stopped))). Start or unlock swarmd there, or wait if it is restarting."
        }
        return "\(Self.tooFewManagers) Only \(count) can be reached from this node; missing: "
            + "\(list(voters.subtracting(running))). If they are lost for good, and not just cut off from this node, "
            + "run \"swarm init --force-new-cluster\" on a manager that is left."
    }

    private func list(_ members: Set<MemberID>) -> String {
        members.map { names[$0] ?? "an unknown node" }.sorted().joined(separator: ", ")
    }
}

extension NodeMachine {
    var quorumStatus: QuorumStatus {
        // A worker has no log, and knows the managers from its last session.
        let known = ClusterConfiguration(voters: Set(session.managers.map(Self.memberID)))
        var status = QuorumStatus(configuration: isManager ? raft.membership : known)
        let absent = absentNodes
        for id in Set(store.nodes.ids + session.managers + nodeIDs.values) {
            let member = Self.memberID(of: id)
            guard status.configuration.isVoter(member) else { continue }
            status.names[member] = store.nodes[id]?.description.hostname ?? id
            if absent.contains(id) {
                status.stopped.insert(member)
            } else if id == nodeID || gossip?.member(id)?.isPresent == true && !deadNodes.contains(id) {
                status.running.insert(member)
            }
        }
        return status
    }
}
