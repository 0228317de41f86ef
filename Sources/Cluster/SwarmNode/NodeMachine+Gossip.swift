import Consensus
import Dispatching
package import Membership
import Store
import SwarmCore
package import SwarmModel

/// Who lives: gossip's verdicts count at once and on every node, without a quorum.
extension NodeMachine {
    mutating func hear(_ event: MembershipEvent, at now: Instant, time: Timestamp) -> [NodeEffect] {
        guard let verdicts = gossip?.receive(event, at: now) else { return [] }
        var effects: [NodeEffect] = []
        // Before a node counts as alive again, so that nothing goes to where it was.
        if verdicts.contains(where: \.changesAddresses) { peerRevision += 1 }
        if verdicts.contains(where: { [known = agent.peers] in $0.changesAddresses && !$0.confirms(known) }) {
            effects += absorb(agent.receive(.peers(dataPathAddresses), at: time), at: now, time)
        }
        for verdict in verdicts {
            switch verdict {
            case .send, .openExchange, .answerExchange, .openStreamPing, .answerStreamPing,
                .identityContested, .senderDoubted, .departureDenied, .locate:
                effects.append(.gossip(verdict))
            case .leftCluster:
                hasSaidFarewell = true
                effects.append(.gossip(verdict))
            case .memberAlive(let member):
                effects.append(.gossip(verdict))
                effects += revived(member.id, at: now, time)
                if member.contact.metadata.role == .manager, !isExpelled(member.id) {
                    session.managerReturned(member.id, audience: gossip?.clusterSize ?? 1, at: now)
                }
            case .memberDead(let member):
                peerRevision += 1
                effects += givenUp(member, at: now, time)
                mustCheck(member.id)
            case .memberLeft(let member, let isProven):
                // Who left is no manager any more: nobody but itself may say that of one.
                let isManager = store.nodes[member.id]?.spec.role == "manager"
                effects += lost(member.id, hasLeft: isProven || !isManager, at: now, time)
            case .memberSuspect(let member): effects += suspected(member, at: now)
            case .memberUpdated(let member): manager?.nodesToCheck.insert(member.id)
            }
        }
        if exchange(&candidateRevision, with: peerRevision) != peerRevision {
            let (own, removed) = (nodeID, session.removed)
            session.candidates = (gossip?.members ?? []).filter {
                $0.isPresent && $0.contact.metadata.role == .manager && $0.id != own && !removed.contains($0.id)
            }.map(\.id)
        }
        if session.session == nil, session.nextDeadline == nil, !session.candidates.isEmpty {
            session.start(at: now)
        }
        return effects
    }

    /// Managers have let somebody in, or have said for the first time whom.
    mutating func limitMembers(at now: Instant, time: Timestamp) -> [NodeEffect] {
        let effects = hear(.admitted(session.admitted), at: now, time: time)
        // Of who is no member any more gossip never says that it has died.
        hosts = hosts.filter { gossip?.member($0.key) != nil }
        return effects
    }

    /// Drops what is kept about nodes that are no longer in the swarm, once gossip has forgotten them too.
    mutating func forgetFormerNodes(at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        guard let admitted = session.admitted else { return [] }
        let members: Set<ObjectID> = admitted.subtracting(session.removed).union(store.nodes.ids + store.lostNodes)
            .union((gossip?.members ?? []).map(\.id) + [nodeID])
        let voters = raft.membership.members
        nodeIDs = nodeIDs.filter { members.contains($0.value) || voters.contains($0.key) }
        unheard = unheard.filter { [removed = session.removed] in removed.contains($0.key) }
        leftNodes.formIntersection(members)
        manager?.forgetNodes { !members.contains($0) }
        guard !deadNodes.isSubset(of: members) else { return [] }
        deadNodes.formIntersection(members)
        return tellAgent(at: now, time)
    }

    /// To a manager from before the cluster was made anew: the new one need not know it, and gossip is no help then.
    mutating func announceLeader(to node: ObjectID) -> [NodeEffect] {
        (manager?.dispatcher.announce(to: node)).map { post([$0]) } ?? []
    }

    /// Whether that node was removed. Its certificate and the gossip's keys outlast that, so that it may go on as if
    /// nothing had happened.
    package func isExpelled(_ node: ObjectID) -> Bool { node != nodeID && session.removed.contains(node) }

    /// Others that are there, the surest first: whom managers have named, and managers before workers. Anybody with the
    /// gossip's key can make up the rest.
    package var likelyPeers: [Member] {
        let named = (session.admitted ?? []).union(session.managers)
        func rank(_ member: Member) -> (Int, Int, ObjectID) {
            (named.contains(member.id) ? 0 : 1, member.contact.metadata.role == .manager ? 0 : 1, member.id)
        }
        return (gossip?.members ?? [])
            .filter { [nodeID, gone = session.removed] in $0.isPresent && $0.id != nodeID && !gone.contains($0.id) }
            .sorted { rank($0) < rank($1) }
    }

    /// Members that somebody has made up: a leader knows every node before its first word. Empty on all others.
    package var inventedMembers: [Member] {
        guard isLeader, store.cluster != nil else { return [] }
        return (gossip?.strangers ?? [:]).values.filter { !store.nodes.contains($0.id) && !isExpelled($0.id) }
            .sorted { $0.id < $1.id }
    }

    /// Where tunnels to other nodes end: where gossip says, and before it does, where they ended before a restart.
    ///
    /// Those that left have none, nor do those that were removed. Anybody with the gossip's key can make members up:
    /// once a leader has told whom managers have let in, only these have any.
    var dataPathAddresses: [ObjectID: IPv4Address] {
        var addresses = agent.facts.formerDataPaths
        for member in gossip?.members ?? [] {
            let metadata = member.contact.metadata
            let candidates = [metadata.dataPathAddress] + metadata.addresses + [member.contact.address.host]
            let address = candidates.reduce(IPv4Address?.none) { $0 ?? IPv4Address($1) }
            addresses[member.id] = member.status == .left ? nil : address
        }
        let (own, removed, admitted) = (nodeID, session.removed, session.admitted)
        return addresses.filter { id, _ in id != own && !removed.contains(id) && admitted?.contains(id) ?? true }
    }

    private mutating func revived(_ id: ObjectID, at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        // Names can be made up that have a manager's number.
        let number = Self.memberID(of: id)
        if nodeIDs[number] == nil || store.nodes.contains(id) { nodeIDs[number] = id }
        leftNodes.remove(id)
        hosts[id] = nil
        mustCheck(id)
        var effects: [NodeEffect] = []
        if deadNodes.remove(id) != nil {
            effects += tellAgent(at: now, time)
            manager?.dispatcher.catchUp(id)
        }
        if let announcement = manager?.dispatcher.announce(to: id) { effects += post([announcement]) }
        return effects
    }

    mutating func lost(_ id: ObjectID, hasLeft: Bool, at now: Instant, _ time: Timestamp)
        -> [NodeEffect]
    {
        if hasLeft { leftNodes.insert(id) }
        raft.allowances[Self.memberID(of: id)] = nil
        hosts[id] = nil
        mustCheck(id)
        return deadNodes.insert(id).inserted ? tellAgent(at: now, time) : []
    }

    private mutating func mustCheck(_ id: ObjectID) {
        manager?.nodesToCheck.insert(id)
        // Whether a manager that left can be spared depends on all others.
        if !leftNodes.isEmpty { manager?.nodesToCheck = .all }
        manager?.mustCheckVoters = true
    }

    private mutating func tellAgent(at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        guard !mutations.contains(.keepsEndpointsOfTheDead) else { return [] }
        return absorb(agent.receive(.unreachable(deadNodes), at: time), at: now, time)
    }

    /// Tells everybody whether this node is a manager.
    mutating func announceRole(at now: Instant, time: Timestamp) -> [NodeEffect] {
        // Not ``isManager``: as a whole the machine would be copied for the question, with each step.
        let isMember = raft.isMember && !isDismissed
        guard isMember != wasMember else { return [] }
        wasMember = isMember
        guard var contact = gossip?.contact else { return [] }
        contact.metadata.role = isMember ? .manager : .worker
        return hear(.contactChanged(contact), at: now, time: time)
    }
}

extension MembershipEffect {
    /// Whether it only says that a member lives where it is known to, as each refuted suspicion does.
    fileprivate func confirms(_ addresses: [ObjectID: IPv4Address]) -> Bool {
        guard case .memberAlive(let member) = self else { return false }
        return addresses[member.id]?.description == member.contact.metadata.dataPathAddress
    }

    fileprivate var changesAddresses: Bool {
        switch self {
        case .memberAlive, .memberUpdated, .memberLeft: true
        case .send, .openExchange, .answerExchange, .openStreamPing, .answerStreamPing, .identityContested,
            .senderDoubted, .departureDenied, .leftCluster, .memberSuspect, .memberDead, .locate:
            false
        }
    }
}
