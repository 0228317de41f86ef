import HashTreeCollections
package import Store
import SwarmCore
import SwarmModel

/// Derives the updates of all nodes from a copy of the store. It is a pure function, and runs off Raft's thread.
///
/// A leadership has one round at a time. Whatever is committed or asked meanwhile shares the next one.
package struct DispatchRound: Sendable {
    package struct Result: Sendable {
        package let claim: LeaderClaim
        package let messages: [Dispatcher.Outgoing]
        /// How many tasks, services and other objects the round has read.
        package let steps: Int
        let streams: AssignmentStreams
    }

    private typealias Session = LeaderSession

    package let store: ObjectStore
    private let claim: LeaderClaim
    private let configuration: DispatchConfiguration
    private let allowance: Duration
    private let members: AssignmentStreams.Members
    private let changes: StoreChanges
    private let requests: [ObjectID: StreamRequests]
    private let now: Instant
    private var streams: AssignmentStreams
    private var messages: [Dispatcher.Outgoing] = []
    private var steps: Int = 0

    init(of dispatcher: Dispatcher, _ store: ObjectStore, at now: Instant) {
        (claim, configuration, allowance) = (dispatcher.claim, dispatcher.configuration, dispatcher.allowance)
        (members, changes, requests) = (dispatcher.members, dispatcher.changes, dispatcher.requests)
        (streams, self.store, self.now) = (dispatcher.streams, store, now)
    }

    package func run() -> Result {
        var round: DispatchRound = self
        round.perform()
        let derived: Int = round.streams.directory.takeSteps()
        return Result(claim: claim, messages: round.messages, steps: round.steps + derived, streams: round.streams)
    }

    private mutating func perform() {
        var repairs: [ObjectID: StreamRequests.Repair] = [:]
        // First, because acknowledgements make room for this round's updates.
        for (node, request) in requests {
            guard var session = streams.sessions[node] else { continue }
            repairs[node] = request.repair(of: session, allowance: allowance)
            request.acknowledge(in: &session)
            streams.sessions[node] = session
        }
        let former: AssignmentStreams.Members = exchange(&streams.members, with: members)
        sendChanges(toAll: former.managers != members.managers || former.removed != members.removed)
        if former.nodes != members.nodes { sendNodes(since: former.nodes) }
        for node in requests.keys.sorted() where store.nodes.contains(node) {
            switch repairs[node] {
            case .rest: refresh(node, partArrived: true)
            case .everything: sendAll(node)
            case nil: break
            }
            if let opening = requests[node]?.opening { open(node, opening) }
            if requests[node]?.wantsCatchUp == true, let session = streams.sessions[node], !session.isBehind {
                send(AssignmentDelta(), to: node, session)
            }
        }
    }

    // MARK: Changes

    private mutating func sendChanges(toAll: Bool) {
        guard toAll || !changes.isEmpty else { return }
        streams.sentEndpoints.storeChanged()
        let services: [ObjectID] = streams.directory.follow(changes, in: store)
        let isWide: Bool = toAll || changes.isEverything || !services.isEmpty || !changes.objects.isEmpty
        for node in isWide ? members.nodes : changes.tasksByNode.keys.sorted().filter(store.nodes.contains) {
            // The others are compared in full once they have read what they were sent.
            guard let session = streams.sessions[node], session.isCurrent else { continue }
            let isFull: Bool = session.isFull(window: configuration.updateWindow)
            if !changes.isEverything {
                let found = SessionChanges(
                    for: node, session, tasks: changes.tasksByNode[node]?.sorted() ?? [], objects: changes.objects,
                    services: services, store, &streams.directory)
                let delta: AssignmentDelta = found.delta
                steps += found.steps
                if delta.isEmpty, !toAll { continue }
                if !isFull, node == claim.nodeID || delta.size <= configuration.updateBytesMax {
                    sendIfNews(delta, to: node, found.session)
                    continue
                }
            }
            if isFull { streams.sessions[node]?.isBehind = true } else { refresh(node) }
        }
    }

    /// Only the news: all names, each time one of a thousand nodes joins, would be gigabytes.
    private mutating func sendNodes(since former: [ObjectID]) {
        let joined: [ObjectID] = Set(members.nodes).subtracting(former).sorted()
        for node in joined.isEmpty ? [] : members.nodes {
            if streams.sessions[node]?.isBehind == true { refresh(node) }
            if let session = streams.sessions[node] { send(AssignmentDelta(), to: node, session, admitted: joined) }
        }
        for node in Array(streams.sessions.keys).sorted() where !store.nodes.contains(node) {
            streams.endSession(of: node)
            messages.append(Dispatcher.Outgoing(node: node, message: .nodeUnknown(claim)))
        }
    }

    private mutating func sendIfNews(_ delta: AssignmentDelta, to node: ObjectID, _ old: Session, isDue: Bool = false) {
        var session: Session = old
        // Only the news: a thousand nodes are told whenever one of hundreds goes.
        let fresh: [ObjectID] =
            old.removed == members.removed ? [] : members.removed.keys.filter { old.removed[$0] == nil }.sorted()
        (session.managers, session.removed) = (members.managers, members.removed)
        if isDue || !delta.isEmpty || old.managers != members.managers || !fresh.isEmpty {
            send(delta, to: node, session, removed: fresh)
        } else {
            streams.sessions[node] = session
        }
    }

    private mutating func send(
        _ delta: AssignmentDelta, to node: ObjectID, _ old: Session, removed: [ObjectID] = [], admitted: [ObjectID] = []
    ) {
        var session: Session = old
        session.version += 1
        session.arrivesBy = max(session.arrivesBy, now + configuration.updatePatience + transferTime(of: delta))
        streams.sessions[node] = session
        let update = AssignmentUpdate(
            session: session.id, base: .version(old.version), version: session.version,
            delta: streams.sentEndpoints.shorten(delta, for: node, session.sent), hasMore: session.hasMore,
            managers: session.managers, removed: removed, admitted: admitted)
        messages.append(Dispatcher.Outgoing(node: node, message: .update(update)))
    }

    /// How long that may be on its way.
    private func transferTime(of delta: AssignmentDelta) -> Duration {
        min(Duration.seconds(delta.size) / configuration.linkBytesPerSecond, configuration.transferMax)
    }

    // MARK: Whole assignments

    /// With `partArrived` the next part is due, even when meanwhile nothing is left to send.
    private mutating func refresh(_ node: ObjectID, partArrived: Bool = false) {
        guard var session = streams.sessions[node], !session.hasMore || partArrived else { return }
        let wasBehind: Bool = exchange(&session.isBehind, with: false)
        let held = Dictionary(uniqueKeysWithValues: session.sent.map { ($0.key, $0.value) })
        let delta: AssignmentDelta = derive(for: node, holding: held, &session).delta
        sendIfNews(delta, to: node, session, isDue: partArrived || wasBehind)
    }

    /// Returns as much of what the node lacks as can be sent now. The session holds that from then on.
    private mutating func derive(
        for node: ObjectID, holding held: [AssignmentKey: UInt64], _ session: inout Session
    ) -> (assignment: Assignment, delta: AssignmentDelta) {
        let assignment = Assignment(of: store, node: node, &streams.directory)
        var sent: [AssignmentKey: UInt64] = streams.directory.fingerprints(of: assignment, in: store)
        steps += sent.count
        let whole: AssignmentDelta = assignment.delta(from: held, to: sent)
        // To this node itself nothing travels.
        let part: AssignmentDelta = node == claim.nodeID ? whole : whole.beginning(upTo: configuration.updateBytesMax)
        session.hasMore = part.changed.count < whole.changed.count
        if session.hasMore {
            let all: [AssignmentKey: UInt64] = exchange(&sent, with: held)
            for item in part.changed { sent[item.key] = all[item.key] }
        }
        (session.sent, session.dependencies) = (TreeDictionary(uniqueKeysWithValues: sent), .init(assignment.tasks))
        return (assignment, part)
    }

    private mutating func sendAll(_ node: ObjectID) {
        guard var session = streams.sessions[node] else { return }
        (session.acknowledged, session.isBehind) = (session.version, false)
        session.version += 1
        let (assignment, delta) = derive(for: node, holding: [:], &session)
        session.arrivesBy = now + configuration.updatePatience + transferTime(of: delta)
        (session.managers, session.removed) = (members.managers, members.removed)
        begin(session, with: assignment, delta, base: .nothing)
    }

    private mutating func open(_ node: ObjectID, _ opening: StreamRequests.Opening) {
        let asked: Session? = streams.sessions[node].flatMap { $0.attempt == opening.attempt ? $0 : nil }
        // It asks until it has an answer. More copies would only fill the link on which the first one is under way.
        if let asked, opening.receivedAt < asked.answeredBy + allowance / 5 { return }
        var session = Session(
            id: SessionID(leader: claim, number: streams.nextNumber), attempt: opening.attempt, answeredBy: now,
            version: 1, arrivesBy: now, managers: members.managers, removed: members.removed)
        streams.nextNumber += 1
        let (assignment, delta) = derive(for: node, holding: opening.held, &session)
        // One question, one session: whichever copy comes first opens it, and the others change nothing. Not so when
        // one is only the first part, which ends elsewhere each time.
        if let asked, asked.isCurrent, !session.hasMore { session = asked }
        session.isIncremental = node != claim.nodeID
        session.answeredBy = now + transferTime(of: delta)
        session.arrivesBy = max(session.arrivesBy, session.answeredBy + configuration.updatePatience)
        // The session of a first part has to last until the node, however far it is, can ask for the next.
        if session.hasMore { session.answeredBy = session.arrivesBy }
        begin(session, with: assignment, delta, base: .held(attempt: opening.attempt))
    }

    /// Sends an update that builds on no earlier one.
    private mutating func begin(
        _ session: Session, with assignment: Assignment, _ delta: AssignmentDelta, base: AssignmentUpdate.Base
    ) {
        let node: ObjectID = assignment.nodeID
        streams.sessions[node] = session
        if session.isIncremental {
            streams.sentEndpoints.reset(node, to: session.hasMore ? [] : assignment.services, session.sent)
        } else {
            streams.sentEndpoints.forget(node)
        }
        let update = AssignmentUpdate(
            session: session.id, base: base, version: session.version, delta: delta, hasMore: session.hasMore,
            managers: members.managers, removed: members.removed.keys.sorted(), admitted: members.nodes)
        messages.append(Dispatcher.Outgoing(node: node, message: .update(update)))
    }
}
