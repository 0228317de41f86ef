import Consensus
import Dispatching
import Store
import SwarmCore
import SwarmModel

/// What only a leader does. It is made anew with every leadership, so that nothing decided in an earlier one
/// survives into a later.
struct ManagerMachine: Sendable {
    /// A change of managers that did not work is tried again after so long.
    static let membershipRetry: Duration = .seconds(2)
    /// What a full log has refused is planned again after so long: at once it would be the same plan.
    static let planRetry: Duration = .seconds(1)
    /// What comes so much later than it was due comes late because this process did not run.
    static let ownPauseMin: Duration = .seconds(1)

    let claim: LeaderClaim
    var dispatcher: Dispatcher
    /// By node that does not reach this one, the manager that passes on what both say.
    private(set) var relays: [ObjectID: ObjectID] = [:]
    /// When each node was last heard without one.
    private var heardDirectly: [ObjectID: Instant] = [:]
    var levels = NodeLevels()
    var migration = MigrationSchedule()
    var routes = RouteTracker()
    var leases: LeaseLedger
    var fences = FenceKeeper()
    /// By silent node that has a fenced task.
    var inquiries: [ObjectID: Inquiry] = [:]
    var authors = ChangeAuthorPacker()
    var pipeline: Pipeline
    var statuses: [ObjectID: TaskStatus] = [:]
    var receipts: [Dispatcher.Receipt] = []
    var plan: [StoreAction] = []
    /// How many objects the next plan may change.
    private(set) var maximumActions = Planner.maximumActions
    /// The snapshot that the planner works on or has worked on.
    var planBase = ObjectStore()
    var needsPlan = true
    /// What the last plan found out, for the next one.
    var settled = SettledServices()
    /// The plan in the making rests on writes that will not be.
    var isPlanVoid = false
    /// The last plan came too late in part: agents' reports wait until the next one is in the log.
    var holdsStatuses = false
    var revisitAt: Timestamp?
    /// Which nodes to look at at once, and when to look at all of them anyway.
    var nodesToCheck = NodeSelection.all
    /// Whether the managers in consensus may be others than the store asks for.
    var mustCheckVoters = true
    var checkNodesAt: Instant?
    /// The last event of this leadership.
    private var steppedAt: Instant
    /// The wall clock as it was then.
    private var latestTime = Timestamp.zero
    var membershipTicket: UInt64?
    var membershipAt: Instant
    /// Changes of managers that a new one did not catch up for.
    var membershipsInVain = 0
    var search: NodeSearch?

    init(claim: LeaderClaim, _ store: ObjectStore, setup: ClusterSetup, at now: Instant) {
        self.claim = claim
        pipeline = Pipeline(on: store, batchesMax: setup.batchesMax)
        dispatcher = Dispatcher(claim: claim, configuration: setup.dispatch, at: now)
        (membershipAt, steppedAt, leases) = (now, now, LeaseLedger(at: now))
        if claim.epoch > 0 { search = NodeSearch(at: now) }
    }

    /// Must come before anything is made of an event: a leader that was stopped for a while would else take everybody
    /// for silent before it has read what they sent meanwhile.
    mutating func noticeOwnPause(at now: Instant) {
        let due = checkNodesAt.map { max($0, steppedAt) }
        steppedAt = now
        guard let due, now - due > Self.ownPauseMin else { return }
        dispatcher.forgive(now - due)
    }

    /// What the planner has found holds until some time by the wall clock: far too long, once that was set back.
    mutating func noticeClock(_ time: Timestamp, isPlanning: Bool) {
        defer { latestTime = time }
        guard time < latestTime else { return }
        (settled, revisitAt, needsPlan) = (SettledServices(), nil, true)
        if isPlanning { isPlanVoid = true }
    }

    func nextDeadline(now: Instant, time: Timestamp) -> Duration? {
        let planning = revisitAt.map { max(.zero, $0 - time) }
        // Without room for a write, what is under way is waited for first.
        let nodes = pipeline.hasRoom ? checkNodesAt.map { max(.zero, $0 - now) } : nil
        guard let planning, let nodes else { return planning ?? nodes }
        return min(planning, nodes)
    }

    mutating func report(_ outcome: Dispatcher.Outcome) {
        statuses.merge(outcome.statuses) { _, new in new }
        if let receipt = outcome.receipt { receipts.append(receipt) }
    }

    /// A node was heard; most of them are known to be well.
    ///
    /// Agents that wait for an answer of a slow leader try both ways: the detour must not win because it is longer.
    /// - Parameter relay: who has passed on what it said; nil when it spoke itself.
    mutating func heard(_ node: ObjectID, through relay: ObjectID?, _ store: ObjectStore, at now: Instant) {
        if relay == nil { heardDirectly[node] = now }
        let isCutOff = heardDirectly[node].map { now - $0 >= dispatcher.configuration.detourAfter } ?? true
        if relays[node] != relay, relay == nil || isCutOff {
            relays[node] = relay
            mustCheckVoters = true
        }
        guard store.nodes[node]?.status.state != "ready" else { return }
        nodesToCheck.insert(node)
        mustCheckVoters = true
    }

    /// Drops what is kept about nodes that are gone for good.
    mutating func forgetNodes(where isGone: (ObjectID) -> Bool) {
        for node in Set(heardDirectly.keys).union(relays.keys).union(levels.outdated) where isGone(node) {
            (heardDirectly[node], relays[node]) = (nil, nil)
            levels.forget(node)
            leases.forget(node)
        }
    }

    /// What agents have reported, as one write; receipts for what was in the log already come back beside it.
    mutating func nextStatuses(time: Timestamp) -> (Pipeline.Write?, [Dispatcher.Receipt]) {
        guard !statuses.isEmpty || !receipts.isEmpty else { return (nil, []) }
        let updates = statuses.sorted { $0.key < $1.key }.map { (taskID: $0.key, status: $0.value) }
        let (reported, owed) = (statuses, receipts)
        (statuses, receipts) = ([:], [])
        let actions = StatusUpdate.statusActions(pipeline.store, updates: updates, at: time)
            .map { RouteTracker.marking($0, in: pipeline.store) }
        guard !actions.isEmpty else { return (nil, owed) }
        let write = Pipeline.Write(
            transaction: Transaction(actions: actions, time: time), statuses: reported, receipts: owed)
        return (write, [])
    }

    /// The plan as far as it still holds, service by service.
    ///
    /// What is decided for one service belongs together: to end a task and to make its successor, or neither.
    mutating func takePlan() -> [StoreAction] {
        let store = pipeline.store
        var stale: Set<ObjectID> = []
        var touched: Set<ObjectID> = []
        for action in plan {
            let service = Self.service(of: action, planBase)
            touched.insert(service)
            if !Self.holds(action, store) || hasOutdatedVolume(action, store) { stale.insert(service) }
        }
        for service in touched where planBase.services[service]?.version != store.services[service]?.version {
            stale.insert(service)
        }
        // A task may have been placed beside a partner whose own placement is dropped here.
        if !stale.isEmpty {
            stale.formUnion(touched.filter { planBase.services[$0]?.spec.options.placementWith.isEmpty == false })
        }
        // What is no service's, such as a network's subnet, everything else may build on.
        let isHopeless = stale.contains("") && !planBase.services.isEmpty
        let kept = isHopeless ? [] : plan.filter { !stale.contains(Self.service(of: $0, planBase)) }
        plan = []
        holdsStatuses = !stale.isEmpty
        if !stale.isEmpty { needsPlan = true }
        return kept
    }

    /// What a plan weighs in the log is known once it is encoded: the next one has as many objects as fit if they are
    /// like those of this one. To cut a plan is the last resort: what is decided for one service belongs together.
    /// - Returns: whether this plan is too large, and a smaller one is made in its place.
    mutating func mustPlanLess(than count: Int, _ bytes: Int) -> Bool {
        let before = maximumActions
        maximumActions = min(Planner.maximumActions, Pipeline.objectsPerWrite(like: count, of: bytes))
        guard bytes > Pipeline.writeBytesMax, maximumActions < before else { return false }
        (needsPlan, settled) = (true, SettledServices())
        return true
    }

    static func service(of action: StoreAction, _ base: ObjectStore) -> ObjectID {
        switch action {
        case .create(.task(let task)), .update(.task(let task)): task.serviceID ?? ""
        case .create(.service(let service)), .update(.service(let service)): service.id
        case .remove(.task, let id): base.tasks[id]?.serviceID ?? ""
        case .create, .update, .remove: ""
        }
    }

    /// A request may have given the volume another copy while the plan placed a task on the former one, or an
    /// operation while the plan began its own.
    private func hasOutdatedVolume(_ action: StoreAction, _ store: ObjectStore) -> Bool {
        switch action {
        case .create(.task(let task)), .update(.task(let task)):
            task.volumeClaims?.contains { claim in
                let (planned, present) = (planBase.volumes[claim.name], store.volumes[claim.name])
                return planned?.copy != present?.copy || planned?.node != present?.node
            } == true
        case .create(.resource(let resource)) where resource.spec.kind == VolumeOperation.kind:
            (try? resource.spec.payload(as: VolumeOperation.self))?.names.contains { name in
                planBase.volumes.activeOperation(on: name)?.id != store.volumes.activeOperation(on: name)?.id
            } == true
        default: false
        }
    }

    private static func holds(_ action: StoreAction, _ store: ObjectStore) -> Bool {
        switch action {
        case .create(let object): store.object(object.kind, object.id) == nil
        case .update(let object): store.object(object.kind, object.id)?.version == object.version
        case .remove(let kind, let id): store.object(kind, id) != nil
        }
    }

    /// A write did not go into the log, which is full, but may be tried again.
    mutating func takeBack(_ write: Pipeline.Write) {
        statuses.merge(write.statuses) { newer, _ in newer }
        receipts = write.receipts + receipts
        (needsPlan, revisitAt) = (false, latestTime + Self.planRetry)
        routes.writeRefused(write.transaction)
        migration = MigrationSchedule()
        fences = FenceKeeper()
        nodesToCheck = .all
    }

    /// A write is in the log; what it was refused for a newer version of the same task is tried again.
    mutating func settle(_ write: Pipeline.Write, _ commit: Commit) -> [Dispatcher.Outgoing] {
        var isComplete = true
        for case .update(.task(let task)) in commit.rejected {
            guard let status = write.statuses[task.id], statuses[task.id] == nil else { continue }
            statuses[task.id] = status
            isComplete = false
        }
        guard isComplete else {
            receipts = write.receipts + receipts
            return []
        }
        return dispatcher.committed(write.receipts)
    }
}

/// Who waits for an answer.
enum RequestOrigin: Sendable {
    case client(ticket: UInt64)
    case peer(ObjectID, number: UInt64)

    /// The node that forwarded the request; nil if it is this node's own.
    var peer: ObjectID? { if case .peer(let node, _) = self { node } else { nil } }
}

/// Some nodes, or all there are.
enum NodeSelection: Sendable {
    case some(Set<ObjectID>), all

    static let none = NodeSelection.some([])

    var isEmpty: Bool {
        switch self {
        case .some(let ids): ids.isEmpty
        case .all: false
        }
    }

    mutating func insert(_ id: ObjectID) {
        guard case .some(var ids) = self else { return }
        self = .none
        ids.insert(id)
        self = .some(ids)
    }

    /// By identifier.
    func nodes(in store: ObjectStore) -> [Node] {
        switch self {
        case .some(let ids): ids.sorted().compactMap { store.nodes[$0] }
        case .all: store.nodes.sorted
        }
    }
}
