import SwarmCore

/// An exchange that this node opened and that has not been answered yet.
struct OpenExchange: Sendable {
    var ticket: UInt64
    var address: PeerAddress
    var failsAt: Instant
}

/// A farewell that somebody else brought, while the member itself is asked.
struct DoubtedDeparture: Sendable {
    var claim: Claim
    var speaker: NodeID
    var ticket: UInt64
    var believedAt: Instant
}

/// Anti-entropy over streams, joining, and finding again who was lost.
extension MembershipMachine {
    /// Whole views, so that nothing depends on a rumour that may have died out.
    var fullState: StateExchange { StateExchange(from: id, members: members) }

    /// Nobody has answered yet, or nobody is left.
    var needsJoin: Bool { !seeds.isEmpty && (!hasJoined || present.isEmpty) }

    /// Cheap, since every event asks: whether there is really somebody is looked at when the time has come.
    var hasSomebodyToReconnect: Bool {
        !mutations.contains(.forgetsTheDead)
            && (!departed.isEmpty || (hasJoined && !present.isEmpty && !seeds.isEmpty))
    }

    /// The seeds at which no present member is known: perhaps the other half of a split cluster.
    private var unknownSeeds: [PeerAddress] {
        var unknown = seeds.filter { $0 != contact.address }
        for id in present where !unknown.isEmpty {
            let address = records[id]?.member.contact.address
            unknown.removeAll { $0 == address }
        }
        return unknown
    }

    mutating func exchange(with address: PeerAddress, at now: Instant) -> [MembershipEffect] {
        guard exchanges.count < configuration.exchangesMax, address != contact.address,
            !exchanges.contains(where: { $0.address == address }), !isLarge || congestion.admitsExchange(at: now)
        else { return [] }
        let ticket = takeSequence()
        exchanges.append(OpenExchange(ticket: ticket, address: address, failsAt: now + configuration.exchangeTimeout))
        return [.openExchange(ticket: ticket, to: address, fullState)]
    }

    mutating func exchangeRequested(ticket: UInt64, _ state: StateExchange, at now: Instant) -> [MembershipEffect] {
        guard phase != .idle else { return [] }
        // The answer holds what the request just taught, refutations included.
        let effects = merge(state, at: now)
        return effects + [.answerExchange(ticket: ticket, fullState)]
    }

    mutating func exchangeAnswered(ticket: UInt64, _ state: StateExchange, at now: Instant) -> [MembershipEffect] {
        guard exchanges.contains(where: { $0.ticket == ticket }) else { return [] }
        let host = exchanges.first { $0.ticket == ticket }?.address.host
        exchanges.removeAll { $0.ticket == ticket }
        hasJoined = true
        let effects = merge(state, at: now)
        records[state.from]?.provenHost = host
        return effects + deny(ticket, by: state.from, at: now)
    }

    private mutating func merge(_ state: StateExchange, at now: Instant) -> [MembershipEffect] {
        guard state.from != id, state.members.count <= configuration.membersMax else {
            statistics.refusedInput += 1
            return []
        }
        records[state.from]?.lastHeard = now
        var effects: [MembershipEffect] = []
        var doubted: [Claim] = []
        for member in state.members {
            if let question = question(about: member, from: state.from) {
                doubted.append(question)
            } else {
                effects += merge(member, from: state.from, at: now)
            }
        }
        // Others merge too: each asks some.
        for claim in doubted.shuffled(using: &generator).prefix(configuration.questionsMax) {
            guard let address = records[claim.subject]?.member.contact.address else { continue }
            effects.append(.send(GossipDatagram(from: id, body: .gossip, claims: [claim]), to: address))
        }
        return effects
    }

    /// The other half of a healed split holds everybody here for suspect or dead. Whoever is present here is asked
    /// instead of buried: it refutes if it lives, and is probed like everybody if it does not.
    private func question(about theirs: Member, from peer: NodeID) -> Claim? {
        guard theirs.status == .suspect || theirs.status == .dead, let ours = records[theirs.id]?.member,
            ours.isPresent, theirs.incarnation >= ours.incarnation,
            theirs.incarnation <= MembershipConfiguration.incarnationMax,
            !mutations.contains(.takesMergedDeathsForTruth)
        else { return nil }
        let content = Claim.Content.suspect(
            by: peer, silentMilliseconds: MembershipConfiguration.silenceMillisecondsMax)
        return Claim(subject: theirs.id, incarnation: theirs.incarnation, content: content)
    }

    private mutating func merge(_ theirs: Member, from peer: NodeID, at now: Instant) -> [MembershipEffect] {
        func claim(_ content: Claim.Content) -> Claim {
            Claim(subject: theirs.id, incarnation: theirs.incarnation, content: content)
        }
        guard let ours = records[theirs.id]?.member, theirs.id != id else {
            if theirs.id != id && theirs.status == .left {
                // Not an event here: nobody on this node ever saw it alive.
                guard Self.isAcceptable(theirs.contact), !theirs.id.isEmpty,
                    theirs.id.utf8.count <= MembershipConfiguration.identifierBytesMax,
                    theirs.incarnation <= MembershipConfiguration.incarnationStepMax,
                    departed.count < configuration.departedMax
                else { return [] }
                _ = admit(theirs, at: now)
                return []
            }
            if theirs.id != id && theirs.status == .dead {
                // Perhaps it lives by now: it is probed like everybody, and this node finds out for itself.
                let doubt = Claim.Content.suspect(
                    by: peer, silentMilliseconds: MembershipConfiguration.silenceMillisecondsMax)
                return absorb(claim(.alive(theirs.contact)), from: peer, isProven: true, at: now)
                    + absorb(claim(doubt), from: peer, isProven: true, at: now)
            }
            let first = absorb(claim(.alive(theirs.contact)), from: peer, isProven: true, at: now)
            return first + (theirs.status == .alive ? [] : mergeStatus(theirs, from: peer, at: now))
        }
        if theirs.status == .alive || (theirs.status == .suspect && theirs.incarnation > ours.incarnation) {
            let first = absorb(claim(.alive(theirs.contact)), from: peer, isProven: true, at: now)
            return first + (theirs.status == .alive ? [] : mergeStatus(theirs, from: peer, at: now))
        }
        return mergeStatus(theirs, from: peer, at: now)
    }

    /// What the peer says of this node, or of a member that is not present here.
    private mutating func mergeStatus(_ theirs: Member, from peer: NodeID, at now: Instant) -> [MembershipEffect] {
        let content: Claim.Content
        switch theirs.status {
        case .alive: return []
        case .suspect:
            content = .suspect(by: peer, silentMilliseconds: MembershipConfiguration.silenceMillisecondsMax)
        case .dead: content = .dead(by: peer)
        case .left: content = .left
        }
        let claim = Claim(subject: theirs.id, incarnation: theirs.incarnation, content: content)
        return absorb(claim, from: peer, isProven: true, at: now)
    }

    /// Joining, periodic anti-entropy and reconnection, each at its own bounded rate.
    mutating func heal(at now: Instant) -> [MembershipEffect] {
        var effects: [MembershipEffect] = []
        if needsJoin && nextJoinAt <= now {
            nextJoinAt = now + configuration.joinRetryInterval
            let count = isLarge && nextSeed == 0 ? 1 : configuration.seedsAtOnce
            for _ in 0..<min(count, seeds.count) { effects += exchange(with: takeSeed(), at: now) }
        }
        if !present.isEmpty && nextExchangeAt <= now {
            let interval = configuration.exchangeInterval(members: clusterSize)
            nextExchangeAt = now + interval / 2 + randomShare(of: interval)
            if !usesRing || ring.takeExchangeTurn(), let peer = pick(1, where: { $0.status == .alive }).first,
                let address = records[peer]?.member.contact.address
            {
                effects += exchange(with: address, at: now)
            }
        }
        if hasSomebodyToReconnect && nextReconnectAt <= now {
            let managers = managersToCall()
            let interval = configuration.reconnectInterval
            nextReconnectAt = now + (present.isEmpty || !managers.isEmpty ? interval / 2 : interval)
            effects += call(managers) + reconnect(at: now)
        }
        return effects
    }

    /// Nobody tells nodes without a manager that the network is back, and their tasks run elsewhere by then: the sooner
    /// a manager answers, the sooner the old ones stop.
    ///
    /// In a crowd only some call, others each time, and tell the rest: managers that come up are not called by all of
    /// their workers at once.
    private mutating func managersToCall() -> [NodeID] {
        guard !present.contains(where: isManager) else { return [] }
        let managers = departed.filter { isManager($0) && records[$0]?.member.status == .dead }
        let callers = configuration.managerCallersMax
        // Workers beside a manager see it, and leave the calls to it.
        let callsAlways = contact.metadata.role == .manager || clusterSize <= callers
        guard !managers.isEmpty, callsAlways || Int(generator.next() % UInt64(clusterSize)) < callers
        else { return [] }
        return managers
    }

    private func isManager(_ id: NodeID) -> Bool { records[id]?.member.contact.metadata.role == .manager }

    private mutating func call(_ managers: [NodeID]) -> [MembershipEffect] {
        var effects: [MembershipEffect] = []
        for offset in 0..<min(managers.count, configuration.managersCalledMax) {
            let target = managers[(reconnectTurn + offset) % managers.count]
            guard let address = records[target]?.member.contact.address else { continue }
            effects.append(.locate(address))
            effects.append(send(.ping(sequence: takeSequence(), target: target), to: target, at: address))
        }
        return effects
    }

    private mutating func takeSeed() -> PeerAddress {
        defer { nextSeed += 1 }
        return seeds[nextSeed % seeds.count]
    }

    /// Dead members in turn by datagram; each fourth time by stream, for networks that swallow datagrams, and
    /// each fourth time a seed at which nobody is known.
    private mutating func reconnect(at now: Instant) -> [MembershipEffect] {
        defer { reconnectTurn += 1 }
        let dead = departed.filter { records[$0]?.member.status == .dead }
        if reconnectTurn % 4 == 3 || dead.isEmpty {
            let unknown = unknownSeeds
            // The search reads all members. A death brings the next one forward.
            if usesRing, unknown.isEmpty, dead.isEmpty { nextReconnectAt = now + configuration.exchangeInterval }
            if !unknown.isEmpty && hasJoined && isStreamCaller {
                return exchange(with: unknown[reconnectTurn / 4 % unknown.count], at: now)
            }
        }
        guard !dead.isEmpty else { return [] }
        let isStream = reconnectTurn % 4 == 1 && isStreamCaller
        let target = dead[(isStream ? reconnectTurn / 4 : reconnectTurn) % dead.count]
        guard let address = records[target]?.member.contact.address else { return [] }
        if isStream { return exchange(with: address, at: now) }
        return [send(.ping(sequence: takeSequence(), target: target), to: target, at: address)]
    }

    /// Whether it is for this member to open streams in this turn, or for others: by its place among all.
    ///
    /// A daemon that is paused accepts none. They wait in its machine's queue, and once that is full the machine is
    /// silent too, as if it were dead: a large cluster must not fill it faster than a small one.
    private var isStreamCaller: Bool {
        let shares = (clusterSize + configuration.streamCallersMax - 1) / configuration.streamCallersMax
        return (present.position(of: id).index + reconnectTurn / 4) % shares == 0
    }

    /// A datagram from an id that is not in the table: ask who that is, and tell it who is here.
    mutating func meetStranger(_ stranger: NodeID, at source: PeerAddress, _ now: Instant) -> [MembershipEffect] {
        guard phase == .active, records[stranger] == nil, isAdmitted(stranger), mayMeetStrangersAt <= now
        else { return [] }
        // Among many members, a rumour will soon tell.
        mayMeetStrangersAt = now + (isLarge ? configuration.exchangeInterval : configuration.joinRetryInterval)
        return exchange(with: source, at: now)
    }
}
