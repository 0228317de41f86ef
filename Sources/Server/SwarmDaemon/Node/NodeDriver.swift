import Consensus
import Dispatching
import HostSystem
import Logging
import Membership
import Persistence
import Scheduling
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Transport

/// What the driver leaves to the node's other parts.
@NodeLoop
protocol NodeDriverDelegate: AnyObject, Sendable {
    var isLocked: Bool { get }
    var cloneRefusal: SwarmError? { get }
    func perform(_ effect: AgentEffect)
    func didStep(attachments: [ContainerAttachment]?)
    func didCommit(_ commit: Commit)
    func didReplay(_ commit: Commit)
    /// The leader's log is arriving, and only a manager's certificate may answer it.
    func needsManagerCertificate()
    func wasRemoved()
    /// Gossip has this node at another address too.
    func identityContested(by host: String)
    /// Another manager forced a new cluster or restored a backup.
    func epochChanged()
}

/// Steps the node machine and performs its effects through the ports. It decides nothing itself.
@NodeLoop
final class NodeDriver {
    private static let eventsPerStepMax = 256

    private struct Watcher {
        var condition: (NodeMachine) -> Bool
        var continuation: CheckedContinuation<Bool, Never>
        var cancelTimeout: CancelTimer
    }

    weak var delegate: (any NodeDriverDelegate)?
    /// Sees gossip from other nodes before the machine does.
    var observeGossip: (@NodeLoop (MembershipEvent) -> Void)?
    /// Answers the bulk connections of other nodes.
    var serveBulk: BulkTransport.Serve = { _ throws(SwarmError) in throw ClusterCallServer.unimplemented("transfer") }
    private var holder: MachineHolder?
    /// A copy, which is costly. Frequent callers use the properties for single parts.
    var machine: NodeMachine? { holder?.machine }
    private(set) var session: SwarmSession?
    /// Cached after each step. Every request asks, and even a comparison with nil would copy the machine.
    private(set) var isManager = false
    private(set) var isLeader = false
    /// The term of the known leader after the last step; nil on a worker and during an election.
    private(set) var leaderTerm: Term?
    /// Counts sessions. Answers to an earlier session's effects are ignored.
    private(set) var generation = 0
    /// Why the log cannot be written at present.
    private(set) var diskError: SwarmError?

    /// Nil if tracing is off.
    private(set) var tracer: NodeTracer?

    private let context: NodeContext
    let clock: any NodeClock
    /// Writes on their way from the API's threads to the loop.
    private nonisolated let writes = Handover(to: NodeLoop.eventLoop)
    private var requests = PendingRequests()
    private var watchers: [Int: Watcher] = [:]
    private var lastWatcher = 0
    /// The events for the next step.
    private var arrived: [NodeEvent] = []
    private var isStepDue = false
    private var isStopped = false
    private var timer: (at: Instant, cancel: CancelTimer)?
    private var deadline: Instant?
    private var metrics = ConsensusMetrics()
    private let plannerMetrics = PlannerMetrics()
    /// Its own thread, so that a task's start never waits for a plan or a request. Only a leader creates it.
    private lazy var dispatchThread = BlockingThread()
    private let loadExchange: NodeLoadExchange
    private var unusedResources = UnusedResources()

    /// The nodes' measured loads. Only the leader has any.
    var nodeLoads: [ObjectID: NodeLoad] { loadExchange.loads(on: nodeID) }

    init(_ context: NodeContext) {
        (self.context, clock) = (context, context.clock)
        loadExchange = NodeLoadExchange(context)
        tracer = NodeTracer(context, self)
    }

    // MARK: Sessions

    /// Returns the generation of the session that is about to open.
    func nextGeneration() -> Int {
        generation += 1
        return generation
    }

    func attach(_ session: SwarmSession, _ machine: NodeMachine) {
        (self.session, holder) = (session, MachineHolder(machine))
        // These came before there was a machine to receive them.
        arrived = []
    }

    /// Stops the machine, and fails everything that waits for it.
    func detach() {
        generation += 1
        (holder, session, isManager, isLeader, diskError, arrived) = (nil, nil, false, false, nil, [])
        requests.failAll(SwarmError(.unavailable, "this node has left the swarm"))
        for key in watchers.keys { finishWatching(key, false) }
        timer?.cancel()
        (timer, deadline) = (nil, nil)
    }

    /// Stops the machine before the daemon exits, and saves its assignment. The runtime and the network close next, and
    /// the machine would take their errors for those of its tasks.
    func stop() async {
        isStopped = true
        await session?.agentState.flush()
    }

    // MARK: Stepping

    /// Takes an event from any thread. Nothing queues up here: a connection reads more only after this returns.
    nonisolated func receive(_ event: NodeEvent, of generation: Int) {
        NodeLoop.enter { self.accept(event, of: generation) }
    }

    private func accept(_ event: NodeEvent, of generation: Int) {
        guard generation == self.generation else { return }
        tracer?.receive(event)
        loadExchange.receive(event)
        unusedResources.receive(event)
        if case .gossip(let gossip) = event { observeGossip?(gossip) }
        if case .peer(_, let source) = event { session?.takeover.noteMessage(from: source, in: store) }
        if case .peer(.raft, _) = event, let session {
            // With a damaged log, the node may have forgotten its votes. Its answers could undo committed entries.
            guard session.damage == nil else { return }
            if !session.hasManagerCertificate { delegate?.needsManagerCertificate() }
        }
        stepSoon(event)
    }

    func step(_ event: NodeEvent, of generation: Int) {
        if generation == self.generation { step(event) }
    }

    func step(_ event: NodeEvent) {
        arrived.append(event)
        stepAll()
    }

    /// Steps after the work that already waits on the loop. Under load many events then share a step, and their writes
    /// share a batch.
    private func stepSoon(_ event: NodeEvent) {
        arrived.append(event)
        if arrived.count >= Self.eventsPerStepMax { return stepAll() }
        guard !isStepDue else { return }
        isStepDue = true
        NodeLoop.enqueue { self.stepAll() }
    }

    private func stepAll() {
        isStepDue = false
        if isStopped { arrived = [] }
        guard !arrived.isEmpty else { return }
        let events = arrived
        arrived.removeAll(keepingCapacity: true)
        let now = clock.now()
        // In place, because the machine is large.
        guard let step = holder?.machine.step(events, at: now, time: clock.timestamp()) else { return }
        (isManager, isLeader, leaderTerm) = (step.isManager, step.isLeader, step.leaderTerm)
        tracer?.willPerform(step.effects)
        if let assignment = step.assignment { session?.agentState.save(assignment) }
        for effect in step.effects { perform(effect) }
        metrics.record(step, at: now)
        delegate?.didStep(attachments: step.attachments)
        if !watchers.isEmpty, let machine {
            for (key, watcher) in watchers where watcher.condition(machine) { finishWatching(key, true) }
        }
        setTimer(step.wakeAfter.map { now + $0 })
    }

    /// Keeps a timer that fires before the deadline. Most events move the deadline a little, and a new timer for each
    /// would cost more than the machine's own work. One that is much too early would wake an idle node for nothing.
    private func setTimer(_ deadline: Instant?) {
        self.deadline = deadline
        guard let deadline else { return }
        if let timer, timer.at <= deadline, deadline - timer.at < .milliseconds(50) { return }
        timer?.cancel()
        let generation = generation
        let delay = max(deadline - clock.now(), .milliseconds(1))
        timer = (deadline, clock.schedule(after: delay) { self.timerFired(of: generation) })
    }

    private func timerFired(of generation: Int) {
        guard generation == self.generation else { return }
        timer = nil
        requests.failOverdueWrites(at: clock.now())
        guard let deadline else { return }
        if deadline <= clock.now() { step(.deadlineReached) } else { setTimer(deadline) }
    }

    /// Returns false if the condition did not hold in time, or the session ended.
    @discardableResult
    func wait(upTo limit: Duration, until condition: @escaping (NodeMachine) -> Bool) async -> Bool {
        guard let isReached = machine.map(condition) else { return false }
        if isReached { return true }
        lastWatcher += 1
        let key = lastWatcher
        return await withCheckedContinuation { continuation in
            let cancel = clock.schedule(after: limit) { self.finishWatching(key, false) }
            watchers[key] = Watcher(condition: condition, continuation: continuation, cancelTimeout: cancel)
        }
    }

    private func finishWatching(_ key: Int, _ isReached: Bool) {
        guard let watcher = watchers.removeValue(forKey: key) else { return }
        watcher.cancelTimeout()
        watcher.continuation.resume(returning: isReached)
    }

    // MARK: Effects

    private func perform(_ effect: NodeEffect) {
        let generation = generation
        switch effect {
        case .persist(let batch): session?.log?.append(batch)
        case .plan(let store, let facts, let limit, let seed):
            Task.detached { [clock, plannerMetrics, loads = nodeLoads] in
                let plan = plannerMetrics.measure {
                    Planner.plan(
                        store, at: clock.timestamp(), facts: facts, maximumActions: limit, seed: seed, loads: loads)
                }
                await self.step(.planned(plan), of: generation)
            }
        case .dispatch(let round):
            Task.detached(executorPreference: dispatchThread) { self.receive(.dispatched(round.run()), of: generation) }
        case .saveSnapshot(let store, let index, let term, let members): saveSnapshot(store, index, term, members)
        case .respond(let ticket, let result): requests.answerWrite(ticket, result)
        case .readable(let ticket, let result):
            // A lone manager cannot lead again until it has written that it does.
            requests.answerRead(ticket, result.mapError { diskError.map(Self.unwritable) ?? $0 })
        case .committed(let commit): delegate?.didCommit(commit)
        case .replayed(let commit): delegate?.didReplay(commit)
        case .send(let message, let route):
            guard case .toManager(.routesConfirmed) = message else { return send(message, to: route) }
            // A restart must not bring back routes to the tasks that this message allows to stop.
            Task {
                await session?.agentState.flush()
                if generation == self.generation { send(message, to: route) }
            }
        case .gossip(let effect): gossip(effect)
        case .askHost(let id, let address):
            Task { [peers = context.ports.peers] in
                guard let answer = await peers.probeHost(address, within: NodeMachine.hostAnswerMax) else { return }
                step(.hostProbed(id, answer), of: generation)
            }
        case .routesUnconfirmed(let nodes): DrainMetrics.recordUnconfirmed(by: nodes, context.logger)
        case .eraseLog(let epoch): eraseLog(epoch)
        case .removedFromCluster: delegate?.wasRemoved()
        case .fatal(let error): terminate(error)
        case .agent(let effect): delegate?.perform(effect)
        }
    }

    private func send(_ message: PeerMessage, to route: PeerRoute) {
        // Peers would count a manager's message under a worker's certificate as a violation.
        guard let session, !message.needsManager || session.hasManagerCertificate else { return }
        if case .toAgent = message.withoutFields, !mayContact(route.nodeID) { return }
        let message = UnusedResources.annotate(loadExchange.annotate(message), from: store)
        session.links.send(tracer?.annotate(message) ?? message, to: session.complete(route))
    }

    private func saveSnapshot(_ store: ObjectStore, _ index: LogIndex, _ term: Term, _ members: ClusterConfiguration) {
        guard let log = session?.log else { return }
        let (generation, logGeneration) = (generation, log.generation)
        Task.detached(executorPreference: log.snapshotExecutor) {
            let image = PackedObjectCodec().encode(store)
            do throws(SwarmError) {
                let isSaved = try await log.saveSnapshot(
                    index: index, term: term, configuration: members, image: image, generation: logGeneration)
                if isSaved { await self.step(.snapshotSaved(index: index, image: image), of: generation) }
            } catch {
                // Without snapshots the log would grow until it takes no more writes.
                NodeLoop.enqueue { if generation == self.generation { self.terminate(error) } }
            }
        }
    }

    private func gossip(_ effect: MembershipEffect) {
        guard let session else { return }
        switch effect {
        case .identityContested(let address):
            delegate?.identityContested(by: address.host)
            context.logger.warning(
                "gossip lists this node's ID at another address: its address changed, or its disk was copied",
                metadata: ["peer.address": "\(address)"])
        case .memberAlive(let member):
            let addresses = member.contact.metadata.addresses + [member.contact.address.host]
            session.links.reconnect(session.complete(PeerRoute(nodeID: member.id, addresses: addresses)))
        default: session.links.gossip(effect)
        }
    }

    private func eraseLog(_ epoch: UInt64) {
        guard let session else { return }
        context.logger.warning(
            "another manager forced a new cluster or restored a backup; discarding the local Raft log",
            metadata: ["epoch": "\(epoch)"])
        delegate?.epochChanged()
        // On disk first: a founder with an empty log would start another swarm.
        session.updateRecord(waitsForDisk: true) { ($0.isFounder, $0.isForced) = (false, false) }
        session.log?.erase()
        Task {
            // Saved last. Otherwise the old log would pass for the new epoch's after a crash.
            await session.log?.waitForErasure()
            if session === self.session { session.updateRecord { $0.epoch = epoch } }
        }
    }

    // MARK: The log's reports

    nonisolated func receive(_ report: LogWriter.Report, of generation: Int) {
        switch report {
        case .persisted(let sequence): receive(.persisted(sequence: sequence), of: generation)
        case .full(let error): NodeLoop.enqueue { self.setDiskError(error, of: generation) }
        case .writing: NodeLoop.enqueue { self.setDiskError(nil, of: generation) }
        case .failed(let error): NodeLoop.enqueue { self.terminate(error) }
        }
    }

    private func setDiskError(_ error: SwarmError?, of generation: Int) {
        guard generation == self.generation else { return }
        diskError = error
        guard let error else {
            return context.logger.info("the Raft log is writable again; this manager accepts changes")
        }
        context.logger.error(
            "the Raft log cannot be written; this manager rejects changes for now, and containers keep running",
            metadata: ["error": "\(error)"])
        requests.failWrites(
            SwarmError(
                .resourceExhausted,
                "this manager cannot write its log: free space on its disk. The change may still be committed, so "
                    + "check before you retry",
                cause: error.message))
        if machine.map({ $0.isLeader && $0.voters.count > 1 }) == true { step(.standDown) }
    }

    /// The log may have lost what it acknowledged, so the only safe thing is to stop.
    private func terminate(_ error: SwarmError) {
        context.logger.critical(
            "failed to read or write the Raft log; swarmd is exiting", metadata: ["error": "\(error)"])
        context.ports.terminate()
    }

    private static func unwritable(_ cause: SwarmError) -> SwarmError {
        SwarmError(
            .resourceExhausted, "this manager cannot write its log and accepts no changes; free space on its disk",
            cause: cause.message)
    }

    // MARK: Requests

    /// Makes a change. A follower forwards it to the leader; with `needsManager` a worker refuses it.
    ///
    /// This and ``read()`` are not isolated, so that the answer resumes the caller without another visit to the loop.
    nonisolated func write(
        needsManager: Bool = false, _ event: @escaping @Sendable (UInt64) -> NodeEvent
    ) async throws(SwarmError) -> ControlResponse {
        try await withCheckedContinuation { writer in
            writes.execute { NodeLoop.runHere { self.beginWrite(needsManager: needsManager, event, writer) } }
        }.get()
    }

    private func beginWrite(needsManager: Bool, _ event: (UInt64) -> NodeEvent, _ writer: PendingRequests.Writer) {
        do throws(SwarmError) {
            if needsManager || session == nil { try requireManager() }
            if let diskError { throw Self.unwritable(diskError) }
        } catch { return writer.resume(returning: .failure(error)) }
        let ticket = requests.add(writer: writer)
        var request = event(ticket)
        if let span = tracer?.span(forWrite: &request) { requests.trace(ticket, with: span) }
        stepSoon(request)
    }

    /// All objects at a moment not before this call.
    nonisolated func read() async throws(SwarmError) -> ObjectStore {
        try await withCheckedContinuation { reader in NodeLoop.enter { self.beginRead(reader) } }.get()
    }

    private func beginRead(_ reader: PendingRequests.Reader) {
        do throws(SwarmError) { try requireManager() } catch { return reader.resume(returning: .failure(error)) }
        stepSoon(.read(ticket: requests.add(reader: reader)))
    }

    func requireManager() throws(SwarmError) {
        guard !isManager else { return }
        if let damage = session?.damage { throw damage }
        if let refusal = delegate?.cloneRefusal { throw refusal }
        guard let machine, let session else {
            throw SwarmError(.unavailable, delegate?.isLocked == true ? SwarmText.locked : SwarmText.notManager)
        }
        guard !machine.isManager else { return }
        let isPromoted = machine.store.nodes[machine.nodeID]?.spec.role == "manager" || session.hasManagerCertificate
        throw SwarmError(.unavailable, isPromoted ? SwarmText.preparing : SwarmText.worker)
    }

    /// The objects that this node has now, without asking the leader.
    var store: ObjectStore { holder?.machine.store ?? ObjectStore() }
    var nodeID: ObjectID? { holder?.machine.nodeID }
    var epoch: UInt64? { holder?.machine.epoch }
    /// The agent's session with the leader.
    var sessionID: SessionID? { holder?.sessionID }
    /// Whether the leader has told this worker that the swarm has no resource of these kinds.
    func isUnused(_ kinds: [String]) -> Bool { !isManager && unusedResources.contains(kinds, in: sessionID) }
    var assignedTasks: TaskList { holder?.machine.agent.assignment?.tasks ?? TaskList() }
    var knownPeers: [NodeRecord.Peer] { holder?.knownPeers ?? [] }
}

extension PeerMessage {
    /// Whether only managers may send this.
    var needsManager: Bool {
        switch self {
        case .raft, .toAgent, .relayToLeader, .relayToAgent, .request, .answer, .refused: true
        case .toManager, .ask, .witness: false
        case .withFields(let message, _): message.needsManager
        }
    }
}
