import HashTreeCollections
package import Store
package import SwarmCore
package import SwarmModel

/// The leader's end of all agents' sessions; made anew with every leadership.
///
/// It answers heartbeats and takes status reports itself. Assignments are derived elsewhere, by ``DispatchRound``s.
///
/// Laws: an agent holds exactly what the store says of its node at the stream's version, or asks again; statuses
/// count only from the node that the task was given to, and are acknowledged when the log has them.
package struct Dispatcher: Sendable {
    package struct Outgoing: Sendable, Equatable {
        package var node: ObjectID
        package var message: DispatchMessage

        package init(node: ObjectID, message: DispatchMessage) { (self.node, self.message) = (node, message) }
    }
    /// What an agent's message leads to.
    package struct Outcome: Sendable {
        package var messages: [Outgoing] = []
        /// To be put into the log; then ``Dispatcher/committed(_:)`` with the receipt.
        package var statuses: [ObjectID: TaskStatus] = [:]
        package var receipt: Receipt?

        package init() {}
    }
    /// Whom to tell that statuses are in the log.
    package struct Receipt: Sendable, Equatable {
        package var node: ObjectID
        package var session: SessionID
        package var number: UInt64
    }

    package let claim: LeaderClaim
    package private(set) var startedAt: Instant
    package let configuration: DispatchConfiguration
    package var mutations: DispatchMutations = []
    /// How much longer messages may take, because the swarm is overloaded.
    package var allowance: Duration = .zero
    /// By sender, statuses of tasks that it does not own: a sign of a node gone wrong.
    package private(set) var refusedStatuses: [ObjectID: Int] = [:]
    private var lastHeard: [ObjectID: Instant] = [:]
    /// When this leader learned of each node. One that joins later has not been silent since the election.
    private var knownSince: [ObjectID: Instant] = [:]
    /// How many times the configured patience the cluster's settings ask for.
    private var stretch = 1.0
    private var massOutage = MassOutage()
    /// By node, its last report. An earlier one that was overtaken on its way says nothing new.
    private var lastReports: [ObjectID: Receipt] = [:]
    /// The swarm's members when the store last changed. Each node has been told who leads.
    private(set) var members = AssignmentStreams.Members()
    /// As the last round left them.
    private(set) var streams = AssignmentStreams()
    /// What waits for the next round.
    private(set) var changes = StoreChanges.everything
    private(set) var requests: [ObjectID: StreamRequests] = [:]
    private var hasUrgentRequests = false
    /// The round that is running, and the nodes whose sessions were ended since it began.
    private var round: (index: UInt64, startedAt: Instant, ended: Set<ObjectID>)?
    private var storeIndex: UInt64 = 0
    private var roundIndex: UInt64 = 0

    package init(claim: LeaderClaim, configuration: DispatchConfiguration = .init(), at now: Instant) {
        (self.claim, self.configuration, startedAt) = (claim, configuration, now)
    }

    package func hasSession(_ node: ObjectID) -> Bool { streams.sessions[node] != nil }
    package func lastHeard(_ node: ObjectID) -> Instant? { lastHeard[node] }

    /// The store's index up to which all changes have been sent.
    var index: UInt64 { round == nil && changes.isEmpty ? storeIndex : roundIndex }

    /// The position at which the node holds what the store said at ``index``; nil while that has not been sent in full.
    func position(of node: ObjectID) -> StreamPosition? {
        streams.sessions[node].flatMap { $0.isCurrent ? StreamPosition(session: $0.id, version: $0.version) : nil }
    }

    /// Sends the node nothing more until it opens a new session.
    package mutating func endSession(of node: ObjectID) {
        streams.endSession(of: node)
        requests[node] = nil
        round?.ended.insert(node)
    }

    // MARK: Down

    /// Must be called with every committed transaction.
    package mutating func note(_ commit: Commit) {
        roundIndex = index
        changes.add(commit)
    }

    /// The store has changed without commits, as by a snapshot.
    package mutating func noteNewStore() { (roundIndex, changes) = (index, .everything) }

    /// Tells new nodes who leads. Must follow every change of the store or the managers before anything else is asked.
    package mutating func follow(_ store: ObjectStore, managers: [ObjectID], at now: Instant) -> [Outgoing] {
        let period = store.cluster?.spec.dispatcher?.heartbeatPeriod ?? 0
        stretch = period > 0 ? Duration.nanoseconds(period) / configuration.heartbeatPeriod : 1
        storeIndex = store.index
        let known = members.nodes
        members = .init(nodes: store.nodes.ids, managers: managers, removed: store.cluster?.removedNodes ?? [:])
        guard members.nodes != known else { return [] }
        knownSince = knownSince.filter { store.nodes.contains($0.key) }
        lastHeard = lastHeard.filter { store.nodes.contains($0.key) }
        lastReports = lastReports.filter { store.nodes.contains($0.key) }
        refusedStatuses = refusedStatuses.filter { store.nodes.contains($0.key) }
        let joined = Set(members.nodes).subtracting(known).sorted()
        for node in joined { knownSince[node] = known.isEmpty ? startedAt : now }
        return joined.map(announce)
    }

    /// Returns nil if a round is running, or there is nothing to do. Pass its result to ``finishRound(_:at:)``.
    package mutating func beginRound(_ store: ObjectStore, at now: Instant) -> DispatchRound? {
        guard round == nil, hasUrgentRequests || !changes.isEmpty || members != streams.members else { return nil }
        let next = DispatchRound(of: self, store, at: now)
        (roundIndex, round) = (index, (store.index, now, []))
        (changes, requests, hasUrgentRequests) = (StoreChanges(), [:], false)
        return next
    }

    /// Returns the messages to send. The result of another leadership's round is dropped.
    package mutating func finishRound(_ result: DispatchRound.Result, at now: Instant) -> [Outgoing] {
        guard result.claim == claim, let finished = round.take() else { return [] }
        (streams, roundIndex) = (result.streams, finished.index)
        for node in finished.ended { streams.endSession(of: node) }
        let messages = result.messages.filter { !finished.ended.contains($0.node) }
        for outgoing in messages {
            guard case .update(let update) = outgoing.message else { continue }
            streams.postpone(update, to: outgoing.node, by: now - finished.startedAt)
        }
        hasUrgentRequests = requests.contains { $1.areUrgent(for: streams.sessions[$0], allowance: allowance) }
        return messages
    }

    private mutating func request(by node: ObjectID, _ change: (inout StreamRequests) -> Void) {
        change(&requests[node, default: StreamRequests()])
        guard requests[node]?.areUrgent(for: streams.sessions[node], allowance: allowance) == true else { return }
        hasUrgentRequests = true
    }

    /// Says once more who leads, to nodes that are back.
    package func announce(to node: ObjectID) -> Outgoing { Outgoing(node: node, message: .leader(claim)) }

    /// An update that changes nothing, to a node that was given up while its session lasted: by the gap before it the
    /// node sees at once, and not after its next beats, whether it has missed any.
    package mutating func catchUp(_ node: ObjectID) {
        if hasSession(node) { request(by: node) { $0.wantsCatchUp = true } }
    }

    // MARK: Up

    package mutating func receive(
        _ message: AgentMessage, from node: ObjectID, _ store: ObjectStore, at now: Instant
    ) -> Outcome {
        var outcome = Outcome()
        guard store.nodes.contains(node) else {
            // Before its first objects are there, a cluster knows no node at all.
            if store.cluster != nil {
                outcome.messages = [Outgoing(node: node, message: .nodeUnknown(claim))]
            }
            return outcome
        }
        switch message {
        case .open(let attempt, let held, _, _):
            lastHeard[node] = now
            request(by: node) { $0.opening = .init(attempt: attempt, held: held, receivedAt: now) }
        case .beat(let id, let version, _):
            guard isKnown(id, node, &outcome) else { break }
            lastHeard[node] = now
            outcome.messages.append(Outgoing(node: node, message: .beatAnswered(id)))
            request(by: node) { waiting in
                let highest = waiting.beat.flatMap { $0.position.session == id ? $0.position.version : nil } ?? 0
                waiting.beat = .init(position: .init(session: id, version: max(version, highest)), receivedAt: now)
            }
        case .routesConfirmed, .renewLeases: break
        case .resynchronize(let id):
            guard isKnown(id, node, &outcome) else { break }
            lastHeard[node] = now
            request(by: node) { $0.resynchronize = id }
        case .statuses(let id, let number, let statuses):
            guard isKnown(id, node, &outcome) else { break }
            lastHeard[node] = now
            // The next report leaves when the one before it was acknowledged.
            if let last = lastReports[node], last.session == id, number < last.number { break }
            for (task, status) in statuses {
                let isOwner = store.tasks[task].map { $0.nodeID == node } ?? true
                if isOwner || mutations.contains(.acceptsForeignStatuses) {
                    outcome.statuses[task] = status
                } else {
                    refusedStatuses[node, default: 0] += 1
                }
            }
            let receipt = Receipt(node: node, session: id, number: number)
            lastReports[node] = receipt
            if mutations.contains(.acknowledgesStatusesEarly) { outcome.messages += committed([receipt]) }
            outcome.receipt = receipt
        }
        return outcome
    }

    private func isKnown(_ id: SessionID, _ node: ObjectID, _ outcome: inout Outcome) -> Bool {
        if streams.sessions[node]?.id == id { return true }
        outcome.messages = [Outgoing(node: node, message: .sessionUnknown(id))]
        return false
    }

    /// The statuses behind these receipts are in the log.
    package func committed(_ receipts: [Receipt]) -> [Outgoing] {
        receipts.filter { streams.sessions[$0.node]?.id == $0.session }.map {
            Outgoing(node: $0.node, message: .acknowledged($0.session, number: $0.number))
        }
    }

    // MARK: Who is there

    package enum Presence: Sendable, Equatable {
        /// It has a session and was heard lately.
        case present
        /// It may be there or not: what runs on it goes on, and nothing new is given to it.
        case doubted
        /// It has been silent for so long that it is down.
        case silent
        /// This leadership is too young to tell.
        case unknown
    }

    /// What gossip says of a node.
    package enum Liveness: Sendable {
        /// Its daemon is heard, if only by others.
        case alive
        /// Its machine answers, and its daemon does not.
        case absent
        case dead
        /// Nothing: it has not gossiped since this node started.
        case unknown
    }

    /// What sessions say of a node, with what gossip says.
    package func presence(of node: ObjectID, _ liveness: Liveness, at now: Instant) -> Presence {
        let silence = now - lastContact(with: node)
        if now - startOfSilence(of: node) >= silenceMax(of: node, liveness) { return .silent }
        if liveness == .dead || liveness == .absent || silence >= stretched(configuration.doubtAfter) {
            return .doubted
        }
        return hasSession(node) ? .present : .unknown
    }

    /// When a node's presence changes next although nothing happens; not after `now` when it never will.
    package func nextChange(of node: ObjectID, _ liveness: Liveness, at now: Instant) -> Instant {
        let heard = lastContact(with: node)
        let doubted = heard + stretched(configuration.doubtAfter)
        let down = startOfSilence(of: node) + silenceMax(of: node, liveness)
        return doubted > now ? min(doubted, down) : down
    }

    /// Until when the overload explains a node's silence; nil if it does not.
    package func endOfAllowance(of node: ObjectID, at now: Instant) -> Instant? {
        let end = lastContact(with: node) + stretched(configuration.doubtAfter) + allowance
        return allowance > .zero && now < end ? end : nil
    }

    /// Must precede questions about presence. `others` are the nodes that are not down, without the leader.
    /// - Returns: whether most nodes are silent.
    package mutating func countSilent(_ others: [ObjectID], at now: Instant, liveness: (ObjectID) -> Liveness) -> Bool {
        // The join of such a node is not committed yet.
        for node in others where knownSince[node] == nil { knownSince[node] = now }
        let silent = others.count { [.doubted, .silent].contains(presence(of: $0, liveness($0), at: now)) }
        massOutage.update(silent: silent, of: others.count + 1, at: now)
        return massOutage.isActive
    }

    /// How long a silent node's outage has lasted at least. It is negative at first.
    package func outage(of node: ObjectID, at now: Instant) -> Duration {
        now - startOfSilence(of: node) - configuration.outageMargin
    }

    private func lastContact(with node: ObjectID) -> Instant { lastHeard[node] ?? knownSince[node] ?? startedAt }

    private func startOfSilence(of node: ObjectID) -> Instant {
        massOutage.startOfSilence(
            lastHeard: lastContact(with: node), delay: stretched(configuration.replacementDelay))
    }

    /// This process did not run for so long: what it did not hear in that time says nothing about the nodes.
    package mutating func forgive(_ pause: Duration) {
        startedAt = startedAt + pause
        lastHeard = lastHeard.mapValues { $0 + pause }
        knownSince = knownSince.mapValues { $0 + pause }
    }

    private func silenceMax(of node: ObjectID, _ liveness: Liveness) -> Duration {
        let isNew = lastHeard[node] == nil
        if isNew, mutations.contains(.grantsNoGrace) { return .zero }
        switch liveness {
        case .alive: return stretched(configuration.isolationMax)
        case .absent, .unknown:
            return stretched(isNew ? configuration.leaderChangeGrace : configuration.silenceMax)
        case .dead: return stretched(configuration.replacementDelay) + configuration.outageMargin
        }
    }

    /// Agents beat as often as ever: less than two missing beats mean nothing, however little patience is asked for.
    private func stretched(_ patience: Duration) -> Duration {
        max(patience * stretch, min(patience, configuration.doubtAfter))
    }
}
