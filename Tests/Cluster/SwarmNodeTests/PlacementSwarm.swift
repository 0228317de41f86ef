import Allocation
import Scheduling
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// The leader's request handler and planner on nodes `n1`, `n2` and so on, with 4 CPUs each. Agents obey at once.
struct PlacementSwarm {
    private(set) var store = ObjectStore()
    private(set) var time = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    var principal = Principal.daemon
    var loads: [ObjectID: NodeLoad] = [:]
    /// The state that a node reports for its new tasks, if it is not `running`.
    var outcomes: [ObjectID: TaskState] = [:]
    /// Images that cannot be pulled (`rejected`), or are still being pulled (`assigned`).
    var images: [String: TaskState] = [:]
    /// Nodes without disk space for a new task.
    var fullNodes: Set<ObjectID> = []
    var ignoresStops = false
    /// Off for large services, whose full plans are slow.
    var comparesPlans = true
    /// What nodes report for each phase of a volume's operation; nil while they work on it.
    var stepResult: VolumeStepResult? = VolumeStepResult()
    /// The attributes of all `rebalance` events.
    private(set) var events: [[String: String]] = []
    private var generator = SeededGenerator(seed: 1)
    private var revisitAt: Timestamp?

    /// Without a policy it is a swarm that an earlier release created.
    init(nodes: Int, onLoss: VolumeLossPolicy? = nil) {
        var cluster = Cluster(id: "c1")
        cluster.volumeOnLoss = onLoss
        commit([.create(.cluster(cluster))])
        for _ in 0..<nodes { addNode() }
    }

    mutating func addNode(labels: [String: String] = [:]) {
        let id = "n\(store.nodes.count + 1)"
        var node = Node(id: id, spec: NodeSpec(labels: labels, role: "worker", availability: "active"))
        (node.status.state, node.description.featureLevel, node.description.hostname) = ("ready", .newest, id)
        node.description.resources = Resources(nanoCPUs: 4_000_000_000, memoryBytes: 8 << 30)
        commit([.create(.node(node))])
        settle()
    }

    mutating func changeNode(_ id: ObjectID, _ change: (inout Node) -> Void) throws {
        var node = try #require(store.nodes[id])
        change(&node)
        commit([.update(.node(node))])
        settle()
    }

    mutating func removeNode(_ id: ObjectID) throws {
        try changeNode(id) { $0.status.state = "down" }
        commit([.remove(.node, id)])
        settle()
    }

    /// Returns the warnings.
    @discardableResult
    mutating func create(
        _ name: String, _ replicas: UInt64, _ options: [String: String] = [:], cpus: Int64 = 0,
        _ change: (inout ServiceSpec) -> Void = { _ in }
    ) throws -> String {
        var spec = ServiceSpec(name: name)
        spec.scale(to: replicas)
        for (key, value) in options { spec.set(key, value) }
        spec.taskTemplate.containerSpec = ContainerSpec(image: "v1")
        spec.taskTemplate.resources = ResourceRequirements(reservations: Resources(nanoCPUs: cpus * 1_000_000_000))
        change(&spec)
        return String(describing: try submit(.createService(spec, registryAuth: nil)))
    }

    @discardableResult
    mutating func update(_ name: String, _ change: (inout ServiceSpec) -> Void) throws -> String {
        var service = try service(name)
        change(&service.spec)
        return "\(try submit(.updateService(id: service.id, version: service.version.index, service.spec, .init())))"
    }

    mutating func request(_ request: PlacementRequest, of name: String) throws {
        try submit(.resource(.create(try CustomResourceSpec(name: try service(name).id, request))))
    }

    @discardableResult
    mutating func submit(_ request: ControlRequest) throws -> ControlResponse {
        var handler = RequestHandler(store: store, time: time, nodeID: "n1")
        handler.principal = principal
        let outcome = try handler.handle(request, using: &generator)
        commit(outcome.actions)
        settle()
        return outcome.response
    }

    mutating func submit(_ command: VolumeCommand) throws { try submit(LeaderCommand.volume(command).request()) }

    /// Goes on from a backup of this state.
    mutating func restore(_ backup: ObjectStore) throws {
        var manager = Node(id: "new", spec: NodeSpec(role: "manager", availability: "pause"))
        manager.description.featureLevel = .newest
        store = try RestoredSwarm(backup, epoch: 0, term: 1, takenAt: time, manager: manager, at: time).store
        store.settled = SettledServices()
    }

    /// The message of the error that a request gets.
    mutating func refusal(_ request: (inout PlacementSwarm) throws -> Void) -> String {
        do { try request(&self) } catch { return (error as? SwarmError)?.message ?? "\(error)" }
        return "accepted"
    }

    mutating func crash(_ task: SwarmTask) {
        report([(task.id, .failed)])
        settle()
    }

    mutating func change(_ task: SwarmTask, _ change: (inout SwarmTask) -> Void) throws {
        var stored = try #require(store.tasks[task.id])
        change(&stored)
        commit([.update(.task(stored))])
        settle()
    }

    /// The task ends as in a reboot of its node.
    mutating func interrupt(_ task: SwarmTask) {
        var status = TaskStatus(timestamp: time, state: .failed)
        status.isInterrupted = true
        commit(StatusUpdate.statusActions(store, updates: [(task.id, status)], at: time))
        settle()
    }

    /// Plans only at the times that the planner has asked for, as the leader does.
    mutating func advance(_ seconds: Int) {
        let end = time + .seconds(seconds)
        while let next = revisitAt, next <= end, next > time {
            time = next
            settle()
        }
        time = end
    }

    func service(_ name: String) throws -> Service { try #require(store.services.named(name)) }

    /// The tasks that are meant to run, by slot and then by age.
    func wanted(_ name: String) -> [SwarmTask] {
        store.tasks(ofService: store.services.named(name)?.id ?? "").filter { $0.desiredState <= .running }
            .sorted { ($0.slot ?? 0, $0.createdAt) < ($1.slot ?? 0, $1.createdAt) }
    }

    /// The node of each of those tasks; `-` for none.
    func nodes(_ name: String) -> [String] { wanted(name).map { $0.nodeID ?? "-" } }

    /// The running tasks on each node.
    func counts(_ name: String) -> [Int] {
        let running = wanted(name).filter { $0.status.state == .running }
        return store.nodes.sorted.map { node in running.count { $0.nodeID == node.id } }
    }

    func moves(_ state: String) -> Int { events.count { $0["state"] == state } }

    mutating func commit(_ actions: [StoreAction]) {
        let result = store.apply(Transaction(actions: actions, time: time), at: store.index + 1)
        #expect(result.rejected.isEmpty)
        events += result.changes.compactMap { SwarmEvent(moveIn: $0, at: time) { $0 }?.attributes }
    }

    private mutating func report(_ states: [(ObjectID, TaskState)]) {
        let updates = states.map { id, state in
            var status = TaskStatus(timestamp: time, state: state, err: state == .failed ? "exit 1" : nil)
            if state == .rejected, fullNodes.contains(store.tasks[id]?.nodeID ?? "") {
                status.setError("full", .nodeDiskFull)
            }
            // A node reports the unnamed volumes that it has mounted.
            let mounted = (store.tasks[id]?.volumeClaims ?? []).filter { $0.namedVolume == nil }.compactMap { claim in
                claim.path.map { MountFinding(path: $0, place: .unnamed, source: claim.name) }
            }
            if state == .running, !mounted.isEmpty { status.mounts = mounted }
            return (id, status)
        }
        commit(StatusUpdate.statusActions(store, updates: updates, at: time))
    }

    private func nextState(of task: SwarmTask) -> TaskState? {
        guard let node = store.nodes[task.nodeID ?? ""], node.status.state == "ready", task.status.state >= .assigned,
            !task.status.state.isTerminal
        else { return nil }
        if task.desiredState >= .shutdown { return ignoresStops ? nil : .shutdown }
        if task.status.state == .assigned {
            if fullNodes.contains(node.id) { return .rejected }
            if let state = images[task.spec.containerSpec?.image ?? ""] { return state == .assigned ? nil : state }
            if task.isStandby || task.volumeWait == .arriving { return .ready }
            if task.desiredState == .ready, DatabaseWait(of: task, in: store) != nil { return .ready }
        }
        guard task.volumeWait != .arriving else { return nil }
        let isPrepared = task.status.state == .assigned || task.status.state == .ready
        return task.desiredState == .running && isPrepared ? outcomes[node.id] ?? .running : nil
    }

    /// Nodes confirm their copies, and finish the present phases.
    private var volumeWork: [StoreAction] {
        var draft = StoreDraft(store, maximumActions: .max)
        let awaited: Set<ObjectID> = VolumeDispatch(store).awaitedNodes
        for var volume in store.volumes.all where volume.hasData && awaited.contains(volume.node ?? "") {
            volume.origin = nil
            draft.put(volume)
        }
        for var operation in store.volumes.activeOperations where operation.phase != .stopping {
            if operation.result == nil, awaited.contains(operation.node) { operation.result = stepResult }
            draft.put(operation)
        }
        return draft.actions
    }

    mutating func settle() {
        for _ in 0..<200 {
            time = time + .microseconds(1)
            let seed = generator.next()
            let plan = Planner.plan(store, at: time, facts: AllocationFacts(), seed: seed, loads: loads)
            if comparesPlans {
                var whole = store
                // A service that rebalances looks for room by a timer.
                let polls = store.services.sorted.contains {
                    $0.spec.options.rebalance || $0.placementState?.isRebalanceRequested == true
                }
                whole.settled =
                    plan.actions.isEmpty && !polls ? store.settled.withoutFindings : store.settled.withoutDetails
                let full = Planner.plan(whole, at: time, facts: AllocationFacts(), seed: seed, loads: loads)
                #expect(plan.actions == full.actions, "a partial plan differs from the full one")
            }
            (store.settled, revisitAt) = (plan.settled, plan.revisitAt)
            guard plan.actions.isEmpty, plan.revisitAt != time else {
                commit(plan.actions)
                continue
            }
            let states = store.tasks.sorted.compactMap { task in nextState(of: task).map { (task.id, $0) } }
            guard !states.isEmpty || !volumeWork.isEmpty else { return }
            report(states)
            commit(volumeWork)
        }
        Issue.record("the planner does not come to rest")
    }
}
