package import Store
package import SwarmCore
package import SwarmModel

/// The leader's end of all agents' sessions; made anew with every leadership.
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

    private typealias Session = LeaderSession

    package let claim: LeaderClaim
    package private(set) var startedAt: Instant
    package let configuration: DispatchConfiguration
    package var mutations: DispatchMutations = []
    /// How much longer messages may take, because the swarm is overloaded.
    package var allowance: Duration = .zero
    /// By sender, statuses of tasks that it does not own: a sign of a node gone wrong.
    package private(set) var refusedStatuses: [ObjectID: Int] = [:]
    private var sessions: [ObjectID: Session] = [:]
    private var lastHeard: [ObjectID: Instant] = [:]
    /// When this leader learned of each node. One that joins later has not been silent since the election.
    private var knownSince: [ObjectID: Instant] = [:]
    /// How many times the configured patience the cluster's settings ask for.
    private var stretch = 1.0
    private var massOutage = MassOutage()
    /// The nodes when the store last changed. Each has been told who leads, and every session of all of them.
    private var knownNodes: [ObjectID] = []
    private var nextNumber: UInt64 = 1
    private var directory = EndpointDirectory()
    private var sentEndpoints = SentEndpoints()
    /// The services that were created, removed or changed since the last ``storeChanged``.
    private var reshaped: Set<ObjectID> = []

    package init(claim: LeaderClaim, configuration: DispatchConfiguration = .init(), at now: Instant) {
        (self.claim, self.configuration, startedAt) = (claim, configuration, now)
    }

    package func hasSession(_ node: ObjectID) -> Bool { sessions[node] != nil }
    package func lastHeard(_ node: ObjectID) -> Instant? { lastHeard[node] }

    /// The position at which the node holds what the store says now; nil while that has not been sent in full.
    func position(of node: ObjectID) -> StreamPosition? {
        sessions[node].flatMap { $0.isCurrent ? StreamPosition(session: $0.id, version: $0.version) : nil }
    }

    /// Sends the node nothing more until it opens a new session.
    package mutating func endSession(of node: ObjectID) {
        sessions[node] = nil
        sentEndpoints.forget(node)
    }

    // MARK: Down

    /// Tells nodes that have not heard of this leader, and sends every session what it lacks.
    ///
    /// Must follow every change of the store before anything else is asked.
    /// - Parameter nodes: whose assignments may have changed; nil for all.
    /// - Parameter services: whose endpoints may have changed, for whoever holds them.
    /// - Parameter tasks: the changed tasks, if no other object has changed. The rest is then not compared.
    package mutating func storeChanged(
        _ store: ObjectStore, managers: [ObjectID], nodes: Set<ObjectID>? = nil, services: Set<ObjectID> = [],
        tasks: TaskChanges? = nil, at now: Instant
    ) -> [Outgoing] {
        var messages: [Outgoing] = []
        let period = store.cluster?.spec.dispatcher?.heartbeatPeriod ?? 0
        stretch = period > 0 ? Duration.nanoseconds(period) / configuration.heartbeatPeriod : 1
        if nodes == nil { directory.forgetAll() }
        let levels = managers.lazy.compactMap { store.nodes[$0]?.description.featureLevel }
        sentEndpoints.storeChanged(isRelayable: levels.allSatisfy { $0 >= EndpointChanges.level })
        for service in services {
            if let changed = tasks?.byService[service] {
                directory.update(service, tasks: changed.sorted(), in: store)
            } else {
                directory.forget(service)
            }
        }
        // A service without a network is on no other node's list.
        let stale = services.sorted().filter { directory.entry($0, in: store)?.whole.service.isVisible == true }
        let changedServices = nodes == nil ? nil : services.union(reshaped).sorted()
        reshaped = []
        let hasSameNodes = store.nodes.ids == knownNodes
        let joined = hasSameNodes ? [] : Set(store.nodes.ids).subtracting(knownNodes).sorted()
        if !hasSameNodes { knownSince = knownSince.filter { store.nodes.contains($0.key) } }
        for node in joined { knownSince[node] = knownNodes.isEmpty ? startedAt : now }
        knownNodes = store.nodes.ids
        for node in joined { messages.append(Outgoing(node: node, message: .leader(claim))) }
        for node in stale.isEmpty ? nodes?.sorted() ?? store.nodes.ids : store.nodes.ids where sessions[node] != nil {
            guard store.nodes.contains(node) else { continue }
            if sessions[node]?.isFull(window: configuration.updateWindow) == true {
                sessions[node]?.isBehind = true
            } else if nodes?.contains(node) == false {
                messages += refreshEndpoints(node, stale, store, managers: managers, at: now)
            } else if let changed = tasks?.byNode[node],
                let sent = refreshTasks(changed.sorted(), of: node, services, store, managers: managers, at: now)
            {
                messages += sent
            } else {
                messages += refresh(node, store, managers: managers, services: changedServices, at: now)
            }
        }
        // Only the news: all names, each time one of a thousand nodes joins, would be gigabytes.
        for node in joined.isEmpty ? [] : knownNodes {
            if sessions[node]?.isBehind == true { messages += refresh(node, store, managers: managers, at: now) }
            guard var session = sessions[node] else { continue }
            messages.append(next(&session, AssignmentDelta(), node, admitted: joined, at: now))
        }
        if hasSameNodes, nodes != nil { return messages }
        for node in sessions.keys.filter({ !store.nodes.contains($0) }).sorted() {
            endSession(of: node)
            messages.append(Outgoing(node: node, message: .nodeUnknown(claim)))
        }
        lastHeard = lastHeard.filter { store.nodes.contains($0.key) }
        refusedStatuses = refusedStatuses.filter { store.nodes.contains($0.key) }
        return messages
    }

    /// Services came, went or changed their networks; ``storeChanged`` follows.
    package mutating func servicesChanged(_ services: Set<ObjectID>) {
        directory.forget(services: services)
        reshaped.formUnion(services)
    }

    /// - Parameter services: the only ones that may have changed; nil compares all.
    /// - Parameter partArrived: the next one is due, even when meanwhile nothing is left to send.
    private mutating func refresh(
        _ node: ObjectID, _ store: ObjectStore, managers: [ObjectID], services: [ObjectID]? = nil,
        partArrived: Bool = false, at now: Instant
    ) -> [Outgoing] {
        guard var session = sessions[node], !session.hasMore || partArrived else { return [] }
        let wasBehind = exchange(&session.isBehind, with: false)
        let delta: AssignmentDelta
        if let services,
            let changes = SessionChanges(for: node, services: services, sent: session.sent, store, &directory),
            fitsOneUpdate(changes.delta, for: node)
        {
            delta = changes.delta
            if !delta.isEmpty { record(changes, in: &session, of: node) }
        } else {
            let assignment = Assignment(of: store, node: node, &directory)
            let fingerprints = directory.fingerprints(of: assignment, in: store)
            let whole = assignment.delta(from: session.sent, to: fingerprints)
            delta = beginning(of: whole, for: node, &session, fingerprints)
        }
        let removed = store.removedNodes
        // Only the news: a thousand nodes are told whenever one of hundreds goes.
        let fresh = session.removed == removed ? [] : removed.keys.filter { session.removed[$0] == nil }.sorted()
        let isNews = !delta.isEmpty || session.managers != managers || !fresh.isEmpty
        guard partArrived || wasBehind || isNews else { return [] }
        (session.managers, session.removed) = (managers, removed)
        return [next(&session, delta, node, removed: fresh, at: now)]
    }

    /// What of it can be sent now; the session holds that from then on.
    /// - Parameter fingerprints: of everything that the node is to hold.
    private func beginning(
        of delta: AssignmentDelta, for node: ObjectID, _ session: inout Session, _ fingerprints: [AssignmentKey: UInt64]
    ) -> AssignmentDelta {
        // To this node itself nothing travels.
        let part = node == claim.nodeID ? delta : delta.beginning(upTo: configuration.updateBytesMax)
        session.hasMore = part.changed.count < delta.changed.count
        if session.hasMore {
            for item in part.changed { session.sent[item.key] = fingerprints[item.key] }
        } else {
            session.sent = fingerprints
        }
        return part
    }

    /// Most changes of a big cluster are of this kind: a task came up or went down somewhere, and this node, on which
    /// nothing has changed, must know.
    private mutating func refreshEndpoints(
        _ node: ObjectID, _ services: [ObjectID], _ store: ObjectStore, managers: [ObjectID], at now: Instant
    ) -> [Outgoing] {
        guard var session = sessions[node], !session.hasMore else { return [] }
        var changes = SessionChanges()
        changes.addOutdated(services, sent: session.sent, store, &directory)
        guard !changes.delta.isEmpty else { return [] }
        session.managers = managers
        record(changes, in: &session, of: node)
        return [next(&session, changes.delta, node, at: now)]
    }

    /// Sends a node the tasks that have changed, without deriving its whole assignment.
    ///
    /// Returns nil when the change may add or remove anything else, such as a network, or is too large for one update.
    private mutating func refreshTasks(
        _ ids: [ObjectID], of node: ObjectID, _ services: Set<ObjectID>, _ store: ObjectStore, managers: [ObjectID],
        at now: Instant
    ) -> [Outgoing]? {
        guard var session = sessions[node], !session.hasMore, session.managers == managers,
            session.removed == store.removedNodes
        else { return nil }
        var changes = SessionChanges()
        changes.addOutdated(services.sorted(), sent: session.sent, store, &directory)
        for id in ids {
            guard let task = store.tasks[id], task.nodeID == node, task.status.state >= .assigned,
                !task.status.state.isTerminal, task.dependencies.allSatisfy({ session.sent[$0] != nil })
            else { return nil }
            guard session.sent[.task(id)] != task.version.index else { continue }
            changes.add(.task(task.asAssigned), fingerprint: task.version.index)
        }
        guard fitsOneUpdate(changes.delta, for: node) else { return nil }
        guard !changes.delta.isEmpty else { return [] }
        record(changes, in: &session, of: node)
        return [next(&session, changes.delta, node, at: now)]
    }

    private func fitsOneUpdate(_ delta: AssignmentDelta, for node: ObjectID) -> Bool {
        node == claim.nodeID || delta.size <= configuration.updateBytesMax
    }

    /// Drops the stored session first, so that its fingerprints are not copied. `next` must follow and store it again.
    private mutating func record(_ changes: SessionChanges, in session: inout Session, of node: ObjectID) {
        sessions[node] = nil
        changes.record(in: &session.sent)
    }

    private mutating func next(
        _ session: inout Session, _ delta: AssignmentDelta, _ node: ObjectID, removed: [ObjectID] = [],
        admitted: [ObjectID] = [], at now: Instant
    ) -> Outgoing {
        let short = sentEndpoints.shorten(delta, for: node, session.sent)
        let update = AssignmentUpdate(
            session: session.id, base: .version(session.version), version: session.version + 1, delta: short,
            hasMore: session.hasMore, managers: session.managers, removed: removed, admitted: admitted)
        session.version += 1
        session.arrivesBy = max(session.arrivesBy, now + configuration.updatePatience + transferTime(of: delta))
        sessions[node] = session
        return Outgoing(node: node, message: .update(update))
    }

    /// How long that may be on its way.
    private func transferTime(of delta: AssignmentDelta) -> Duration {
        min(Duration.seconds(delta.size) / configuration.linkBytesPerSecond, configuration.transferMax)
    }

    /// Says once more who leads, to nodes that are back.
    package func announce(to node: ObjectID) -> Outgoing { Outgoing(node: node, message: .leader(claim)) }

    /// An update that changes nothing, to a node that was given up while its session lasted: by the gap before it the
    /// node sees at once, and not after its next beats, whether it has missed any.
    package mutating func catchUp(_ node: ObjectID, at now: Instant) -> [Outgoing] {
        guard var session = sessions[node], !session.isBehind else { return [] }
        return [next(&session, AssignmentDelta(), node, at: now)]
    }

    private mutating func sendAll(
        _ node: ObjectID, _ store: ObjectStore, managers: [ObjectID], at now: Instant
    ) -> [Outgoing] {
        guard var session = sessions[node] else { return [] }
        let assignment = Assignment(of: store, node: node, &directory)
        session.version += 1
        (session.sent, session.isBehind, session.acknowledged) = ([:], false, session.version - 1)
        let delta = beginning(
            of: AssignmentDelta(changed: assignment.items), for: node, &session,
            directory.fingerprints(of: assignment, in: store))
        session.arrivesBy = now + configuration.updatePatience + transferTime(of: delta)
        (session.managers, session.removed) = (managers, store.removedNodes)
        begin(session, with: assignment)
        let update = AssignmentUpdate(
            session: session.id, base: .nothing, version: session.version, delta: delta, hasMore: session.hasMore,
            managers: managers, removed: session.removed.keys.sorted(), admitted: store.nodes.ids)
        return [Outgoing(node: node, message: .update(update))]
    }

    /// Stores a session whose last update builds on no earlier one.
    private mutating func begin(_ session: Session, with assignment: Assignment) {
        sessions[assignment.nodeID] = session
        guard session.isIncremental else { return sentEndpoints.forget(assignment.nodeID) }
        sentEndpoints.reset(assignment.nodeID, to: session.hasMore ? [] : assignment.services, session.sent)
    }

    // MARK: Up

    package mutating func receive(
        _ message: AgentMessage, from node: ObjectID, _ store: ObjectStore, managers: [ObjectID],
        at now: Instant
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
        case .open(let attempt, let held, _, let level):
            outcome.messages = open(node, attempt, held, level, store, managers: managers, at: now)
        case .beat(let id, let version, _):
            guard let session = known(id, node, &outcome) else { break }
            lastHeard[node] = now
            outcome.messages.append(Outgoing(node: node, message: .beatAnswered(id)))
            sessions[node]?.acknowledged = max(session.acknowledged, min(version, session.version))
            if version >= session.version {
                sessions[node]?.arrivesBy = now
                guard !session.isCurrent else { break }
                outcome.messages += refresh(node, store, managers: managers, partArrived: true, at: now)
            } else if now >= session.arrivesBy + allowance {
                outcome.messages += sendAll(node, store, managers: managers, at: now)
            }
        case .routesConfirmed, .renewLeases: break
        case .resynchronize(let id):
            guard known(id, node, &outcome) != nil else { break }
            lastHeard[node] = now
            outcome.messages = sendAll(node, store, managers: managers, at: now)
        case .statuses(let id, let number, let statuses):
            guard let session = known(id, node, &outcome) else { break }
            lastHeard[node] = now
            // The next report leaves when the one before it was acknowledged.
            guard number >= session.reportNumber else { break }
            sessions[node]?.reportNumber = number
            for (task, status) in statuses {
                let isOwner = store.tasks[task].map { $0.nodeID == node } ?? true
                if isOwner || mutations.contains(.acceptsForeignStatuses) {
                    outcome.statuses[task] = status
                } else {
                    refusedStatuses[node, default: 0] += 1
                }
            }
            let receipt = Receipt(node: node, session: id, number: number)
            if mutations.contains(.acknowledgesStatusesEarly) { outcome.messages += committed([receipt]) }
            outcome.receipt = receipt
        }
        return outcome
    }

    private func known(_ id: SessionID, _ node: ObjectID, _ outcome: inout Outcome) -> Session? {
        guard let session = sessions[node], session.id == id else {
            outcome.messages = [Outgoing(node: node, message: .sessionUnknown(id))]
            return nil
        }
        return session
    }

    private mutating func open(
        _ node: ObjectID, _ attempt: UInt64, _ held: [AssignmentKey: UInt64], _ level: FeatureLevel,
        _ store: ObjectStore, managers: [ObjectID], at now: Instant
    ) -> [Outgoing] {
        lastHeard[node] = now
        let asked = sessions[node].flatMap { $0.attempt == attempt ? $0 : nil }
        // It asks until it has an answer. More copies would only fill the link on which the first one is under way.
        if let asked, now < asked.answeredBy + allowance / 5 { return [] }
        let assignment = Assignment(of: store, node: node, &directory)
        let fingerprints = directory.fingerprints(of: assignment, in: store)
        let removed = store.removedNodes
        var session = Session(
            id: SessionID(leader: claim, number: nextNumber), attempt: attempt, answeredBy: now, version: 1, sent: held,
            arrivesBy: now, managers: managers, removed: removed)
        nextNumber += 1
        let delta = beginning(of: assignment.delta(from: held, to: fingerprints), for: node, &session, fingerprints)
        // One question, one session: whichever copy comes first opens it, and the others change nothing. Not so when
        // one is only the first part, which ends elsewhere each time.
        if let asked, asked.isCurrent, !session.hasMore { session = asked }
        session.isIncremental = level >= EndpointChanges.level && node != claim.nodeID
        session.answeredBy = now + transferTime(of: delta)
        session.arrivesBy = max(session.arrivesBy, session.answeredBy + configuration.updatePatience)
        // The session of a first part has to last until the node, however far it is, can ask for the next.
        if session.hasMore { session.answeredBy = session.arrivesBy }
        begin(session, with: assignment)
        let update = AssignmentUpdate(
            session: session.id, base: .held(attempt: attempt), version: session.version, delta: delta,
            hasMore: session.hasMore, managers: managers, removed: removed.keys.sorted(), admitted: store.nodes.ids)
        return [Outgoing(node: node, message: .update(update))]
    }

    /// The statuses behind these receipts are in the log.
    package func committed(_ receipts: [Receipt]) -> [Outgoing] {
        receipts.filter { sessions[$0.node]?.id == $0.session }.map {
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
        return sessions[node] != nil ? .present : .unknown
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

extension ObjectStore {
    fileprivate var removedNodes: [ObjectID: Timestamp] { cluster?.removedNodes ?? [:] }
}

extension ServiceEndpoints {
    /// Whether any node but its tasks' own may hold it. A removed service has no name.
    fileprivate var isVisible: Bool { !networks.isEmpty || !ports.isEmpty || name.isEmpty }
}
