package import SwarmCore
package import SwarmModel

/// A node's end of the assignment stream: it follows the leader, keeps what it holds when there is none, and never
/// takes what a deposed leader or a reordered network still sends.
package struct AgentSession: Sendable {
    package enum Event: Sendable {
        case received(DispatchMessage, from: ObjectID)
        /// Consensus or another manager says who leads.
        case leaderKnown(LeaderClaim)
        /// This node led and leads no more: its own stream has ended.
        case leadershipLost
        case statuses([ObjectID: TaskStatus])
        case deadlineReached
    }
    package enum Effect: Sendable, Equatable {
        case send(AgentMessage, to: ObjectID)
        case assign(Assignment)
        case leasesRenewed(from: Instant, tasks: [ObjectID])
        /// A leadership of a later epoch than any before.
        case epochChanged(UInt64)
        /// Leaders have said for a while that this node is not part of the cluster.
        case removed
    }

    /// The leader's request to confirm that a position of the stream has been applied.
    package struct RouteRequest: Sendable, Equatable {
        package var position: StreamPosition
        /// The leader, or the manager that relayed the request. The answer takes the same path.
        package var source: ObjectID
    }

    package let nodeID: ObjectID
    let configuration: DispatchConfiguration
    package var mutations: DispatchMutations = []
    /// Reported to the leader with every request for a session and every heartbeat.
    package var featureLevel = FeatureLevel.newest
    /// The highest leadership that this node has heard of.
    package private(set) var leader: LeaderClaim?
    package private(set) var epoch: UInt64 {
        didSet {
            guard epoch != oldValue else { return }
            // A cluster made anew may have gone back to before a removal.
            (removed, admitted) = ([], nil)
            attempt += 1
        }
    }
    package private(set) var session: SessionID? { didSet { if session != oldValue { incoming = nil } } }
    package private(set) var version: UInt64 = 0
    package private(set) var assignment: Assignment? { didSet { attempt += 1 } }
    /// The next assignment, of which a part has not come yet.
    private var incoming: Assignment?
    package private(set) var managers: [ObjectID] = []
    /// Nodes that were removed, as far as leaders or this node's own log have told: their certificates last longer.
    package var removed: Set<ObjectID> = []
    /// Nodes that managers have let in, those that were removed since among them; nil until a leader tells.
    package private(set) var admitted: Set<ObjectID>?
    /// A step only adds removed nodes. Beyond this many, the whole list is fetched, which lacks the expired ones.
    private var removedMax = 0
    /// Managers that gossip knows; asked when no leader is known.
    package var candidates: [ObjectID] = []
    /// The fingerprints are only good within one epoch.
    private var assignmentEpoch: UInt64 = 0
    /// Names what is held, and changes with it. Questions that say the same share it, so that the answer to any of them
    /// will do: on a slow link it comes long after the next one was asked.
    private var attempt: UInt64
    private var turn = 0
    /// A manager that gossip hears again; the next one to be asked.
    private var returned: ObjectID?
    /// The leader that was asked for a session and has not answered.
    private var asked: LeaderClaim?
    private var backoff: Backoff
    private var generator: SeededGenerator
    private var nextOpenAt: Instant?
    private var nextBeatAt: Instant?
    /// How much longer the leader may be silent.
    package var allowance: Duration = .zero
    private var updatesSinceBeat: UInt64 = 0
    private var heardAt = Instant.zero
    /// The manager that passes on what this agent and a leader that it does not reach say to each other.
    package private(set) var relay: ObjectID?
    private var unsent: [ObjectID: TaskStatus] = [:]
    private var sent: (number: UInt64, statuses: [ObjectID: TaskStatus], at: Instant)?
    private var nextNumber: UInt64 = 1
    private var unknownSince: Instant?
    private var routeRequest: RouteRequest?

    package init(
        nodeID: ObjectID, epoch: UInt64, seed: UInt64, configuration: DispatchConfiguration = .init(),
        managers: [ObjectID] = []
    ) {
        (self.nodeID, self.epoch, self.configuration, self.managers) = (
            nodeID, epoch, configuration, managers
        )
        generator = SeededGenerator(seed: seed)
        attempt = generator.next() >> 1
        backoff = Backoff(initial: configuration.retryInitial, maximum: configuration.retryMax)
    }

    /// Begins to look for a leader.
    package mutating func start(at now: Instant) { if nextOpenAt == nil { nextOpenAt = now } }

    /// Gossip hears a manager again: whoever has no session asks it soon, and not when its turn comes.
    ///
    /// - Parameter audience: how many hear it at about the same time. When all managers were away, all of these are
    ///   without a session. Each waits for a moment of its own, so that together they ask no faster than one in
    ///   ``DispatchConfiguration/retryShare``: a manager that is just coming up has handshakes and an election to do.
    package mutating func managerReturned(_ manager: ObjectID, audience: Int, at now: Instant) {
        guard session == nil, let due = nextOpenAt else { return }
        // Any manager knows who leads; the leader that was followed most likely still does.
        if returned == nil || manager == leader?.nodeID { returned = manager }
        // The leader did not answer while nobody was heard: that says nothing about the way to it now.
        asked = nil
        let spread = min(configuration.retryShare * audience, configuration.retryMax)
        let wait = Int64.random(in: 0...spread.wholeNanoseconds, using: &generator)
        nextOpenAt = min(due, now + .nanoseconds(wait))
    }

    /// What the node held before it restarted: the next session brings only what has changed since.
    ///
    /// Nothing happens when there is a session or an assignment already. A question that is under way said that
    /// nothing is held; its answer would leave out what has gone meanwhile, so that it is not waited for.
    package mutating func restore(_ held: HeldAssignment, at now: Instant) {
        guard session == nil, assignment == nil, held.assignment.nodeID == nodeID else { return }
        (assignment, assignmentEpoch) = (held.assignment, held.epoch)
        if nextOpenAt != nil { nextOpenAt = now }
    }

    /// The assignment with the epoch that its versions belong to.
    package var held: HeldAssignment? { assignment.map { HeldAssignment(epoch: assignmentEpoch, assignment: $0) } }

    /// Whether its leader counts this node among the managers; nil without a leader.
    package var isManager: Bool? { session == nil || managers.isEmpty ? nil : managers.contains(nodeID) }

    /// The number of the last report; nil while a leader has not confirmed it.
    package var confirmedReport: UInt64? { sent == nil ? nextNumber - 1 : nil }

    /// Whether the leader waits for a confirmation, and the assignment that it names has been passed to the agent.
    package var isRouteRequestDue: Bool {
        guard let position = routeRequest?.position else { return false }
        return position.session == session && position.version <= version && incoming == nil
    }

    package mutating func takeRouteRequest() -> RouteRequest? { isRouteRequestDue ? routeRequest.take() : nil }

    private var isOwnLeader: Bool { session?.leader.nodeID == nodeID }

    /// What the leader says waits behind the part of an assignment that is under way.
    private var patience: Duration {
        incoming == nil ? configuration.leaderSilenceMax + allowance : configuration.transferMax
    }

    package var nextDeadline: Instant? {
        var next = session == nil ? nextOpenAt : nil
        // Between a leader and its own agent nothing gets lost.
        if session != nil && !isOwnLeader {
            next = [nextBeatAt, heardAt + patience].compactMap { $0 }.min()
            if let sent { next = min(next ?? sent.at, sent.at + configuration.statusPatience) }
        }
        return next
    }

    package mutating func receive(_ event: Event, at now: Instant) -> [Effect] {
        switch event {
        case .received(let message, let source): return receive(message, from: source, at: now)
        case .leaderKnown(let claim): return follow(claim, at: now)
        case .leadershipLost:
            guard isOwnLeader else { return [] }
            (session, version) = (nil, 0)
            nextOpenAt = now + backoff.next(using: &generator)
            return []
        case .statuses(let statuses):
            unsent.merge(statuses) { _, new in new }
            return report(at: now)
        case .deadlineReached: return deadline(at: now)
        }
    }

    // MARK: Finding the leader

    private mutating func follow(_ claim: LeaderClaim, at now: Instant) -> [Effect] {
        guard leader.map({ claim > $0 }) ?? true, claim.epoch >= epoch else {
            // The same leader again: it may have restarted its stream, or our question got lost.
            guard claim == leader, session == nil else { return [] }
            return open(to: claim.nodeID, at: now)
        }
        leader = claim
        var effects: [Effect] = []
        if claim.epoch > epoch {
            epoch = claim.epoch
            effects.append(.epochChanged(epoch))
        }
        backoff.reset()
        return effects + open(to: claim.nodeID, at: now)
    }

    private mutating func open(to node: ObjectID, at now: Instant) -> [Effect] {
        (session, version) = (nil, 0)
        nextOpenAt = now + backoff.next(using: &generator)
        let held = assignmentEpoch == epoch ? assignment?.fingerprints ?? [:] : [:]
        var unanswered: LeaderClaim?
        if node == leader?.nodeID { asked = leader } else if asked == leader { unanswered = asked }
        return [.send(.open(attempt: attempt, held: held, unanswered: unanswered, level: featureLevel), to: node)]
    }

    private mutating func deadline(at now: Instant) -> [Effect] {
        if session != nil {
            guard !isOwnLeader else { return [] }
            if now - heardAt >= patience {
                (session, version) = (nil, 0)
                nextOpenAt = now
            }
        }
        guard session != nil else {
            guard let due = nextOpenAt, due <= now else { return [] }
            return open(to: nextCandidate(), at: now)
        }
        return beat(at: now) + report(at: now)
    }

    /// Who has come back; else the leader first, then every manager in turn, the leader in between.
    private mutating func nextCandidate() -> ObjectID {
        if let manager = returned.take() { return manager }
        var known = managers
        for candidate in candidates where !known.contains(candidate) { known.append(candidate) }
        turn += 1
        if let leader, turn % 2 == 1 || known.isEmpty { return leader.nodeID }
        return known.isEmpty ? nodeID : known[(turn / 2) % known.count]
    }

    private mutating func beat(at now: Instant) -> [Effect] {
        guard let session, let due = nextBeatAt, due <= now else { return [] }
        let leader = session.leader.nodeID
        // The last beat was not answered: perhaps it is only the way between the two that is cut.
        if heardAt + configuration.beatInterval < due {
            relay = candidates.filter { $0 != leader }.randomElement(using: &generator)
        }
        (nextBeatAt, updatesSinceBeat) = (now + configuration.beatInterval, 0)
        // To the leader itself in any case: its answer ends the detour.
        let beat = AgentMessage.beat(session, version: version, level: featureLevel)
        return [leader, relay].compactMap(\.self).map { .send(beat, to: $0) }
    }

    // MARK: Messages

    private mutating func receive(_ message: DispatchMessage, from source: ObjectID, at now: Instant)
        -> [Effect]
    {
        switch message {
        case .leader(let claim): return claim.nodeID == source ? follow(claim, at: now) : []
        case .notLeader(let claim): return claim.map { follow($0, at: now) } ?? []
        case .update(let update): return apply(update, from: source, at: now)
        case .confirmRoutes(let position):
            if position.session == session { routeRequest = RouteRequest(position: position, source: source) }
            return []
        case .leasesRenewed(let request, let tasks):
            return request.session == session ? [.leasesRenewed(from: request.sentAt, tasks: tasks)] : []
        case .beatAnswered(let id):
            guard id == session else { return [] }
            heardAt = now
            if source == id.leader.nodeID { relay = nil }
            return []
        case .acknowledged(let id, let number):
            guard id == session, sent?.number == number else { return [] }
            heardAt = now
            sent = nil
            return report(at: now)
        case .sessionUnknown(let id):
            guard id == session else { return [] }
            return open(to: id.leader.nodeID, at: now)
        case .nodeUnknown(let claim):
            guard leader.map({ claim >= $0 }) ?? true else { return [] }
            let since = unknownSince ?? now
            unknownSince = since
            (session, version) = (nil, 0)
            nextOpenAt = nextOpenAt ?? now + configuration.retryInitial
            guard now - since >= configuration.removalConfirmation else { return [] }
            // Said again after as long only: whoever is to leave may be about it.
            unknownSince = now
            return [.removed]
        }
    }

    /// - Parameter source: the leader, or who passes on what it says; none but managers are heard.
    private mutating func apply(_ update: AssignmentUpdate, from source: ObjectID, at now: Instant) -> [Effect] {
        let claim = update.session.leader
        let isStale = leader.map { claim < $0 } ?? false || claim.epoch < epoch
        if isStale && !mutations.contains(.obeysStaleSessions) { return [] }
        // Whatever it builds on are versions of an earlier epoch, which say nothing in this one.
        if claim.epoch > epoch { return follow(claim, at: now) }
        if !isStale { leader = claim }
        let isBlind = mutations.contains(.appliesStepsBlindly) || (isStale && session != update.session)
        switch update.base {
        case .held(let asked):
            guard session == nil && asked == attempt || isBlind else { return [] }
            begin(update, from: source, at: now)
        case .nothing:
            guard session == update.session, update.version > version || isBlind else { return [] }
            incoming = Assignment(nodeID: nodeID)
        case .version(let base):
            guard session == update.session || isBlind else { return [] }
            if base != version && !isBlind {
                guard base > version, !mutations.contains(.ignoresGaps) else {
                    if base > version { version = update.version }
                    return []
                }
                // The way by which this came works; a detour may have been chosen while none did.
                return [.send(.resynchronize(update.session), to: source)]
            }
        }
        heardAt = now
        version = update.version
        managers = update.managers
        if case .version = update.base {
            removed.formUnion(update.removed)
            admitted?.formUnion(update.admitted)
        } else {
            removed = Set(update.removed)
            removedMax = 2 * removed.count + 128
            admitted = update.admitted.isEmpty ? nil : Set(update.admitted)
        }
        var changed = incoming ?? (assignmentEpoch == epoch ? assignment : nil) ?? Assignment(nodeID: nodeID)
        changed.apply(update.delta)
        guard !update.hasMore else {
            incoming = changed
            // The rest comes when the leader knows that this is here.
            nextBeatAt = now
            return beat(at: now) + report(at: now)
        }
        (assignment, assignmentEpoch, incoming) = (changed, epoch, nil)
        updatesSinceBeat += 1
        if updatesSinceBeat >= configuration.updateWindow / 2 { nextBeatAt = now }
        let isListStale = !update.removed.isEmpty && removed.count > removedMax
        let request: [Effect] = isListStale ? [.send(.resynchronize(update.session), to: source)] : []
        return [.assign(changed)] + report(at: now) + request
    }

    private mutating func begin(_ update: AssignmentUpdate, from source: ObjectID, at now: Instant) {
        session = update.session
        relay = source == update.session.leader.nodeID ? nil : source
        (nextOpenAt, returned, asked) = (nil, nil, nil)
        unknownSince = nil
        backoff.reset()
        nextBeatAt = now + configuration.beatInterval
        // Nobody will acknowledge what went to another session.
        if let lost = sent {
            unsent.merge(lost.statuses) { newer, _ in newer }
            sent = nil
        }
    }

    // MARK: Statuses

    /// One batch is on its way at a time; what is reported meanwhile shares the next.
    private mutating func report(at now: Instant) -> [Effect] {
        guard let session else { return [] }
        let manager = relay ?? session.leader.nodeID
        if var waiting = sent {
            guard now - waiting.at >= configuration.statusPatience, !isOwnLeader else { return [] }
            waiting.at = now
            sent = waiting
            return [.send(.statuses(session, number: waiting.number, waiting.statuses), to: manager)]
        }
        guard !unsent.isEmpty else { return [] }
        var batch: [ObjectID: TaskStatus] = [:]
        for id in unsent.keys.sorted().prefix(configuration.statusesPerBatch) {
            batch[id] = unsent.removeValue(forKey: id)
        }
        let number = nextNumber
        nextNumber += 1
        sent = (number, batch, now)
        return [.send(.statuses(session, number: number, batch), to: manager)]
    }
}
