import Allocation
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Canaries on four nodes. Every plan starts from the store alone, as the first plan of a new leader does.
@Suite struct CanaryPlacementTests {
    private var store: ObjectStore = ObjectStore()
    private var time: Timestamp = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    private var generator: SeededGenerator = SeededGenerator(seed: 1)

    init() {
        let nodes: [StoreAction] = (1...4).map { number in
            var node: Node = Node(id: "n\(number)", spec: NodeSpec(role: "worker", availability: "active"))
            (node.status.state, node.description.featureLevel) = ("ready", .newest)
            return .create(.node(node))
        }
        commit([.create(.cluster(Cluster(id: "c1")))] + nodes)
    }

    private var wanted: [SwarmTask] { store.tasks.sorted.filter { $0.desiredState <= .running } }
    private var canaries: [SwarmTask] { wanted.filter { $0.isCanary == true } }
    private var status: UpdateStatus? { store.services.named("web")?.updateStatus }

    private mutating func commit(_ actions: [StoreAction]) {
        _ = store.apply(Transaction(actions: actions, time: time), at: store.index + 1)
    }

    /// Plans once a second. Agents obey at once, except that they start nothing without `starting`.
    private mutating func run(seconds: Int = 20, starting: Bool = true, maximumActions: Int = 500) {
        for _ in 0..<seconds {
            time = time + .seconds(1)
            let seed: UInt64 = generator.next()
            commit(Planner.plan(store, at: time, facts: .init(), maximumActions: maximumActions, seed: seed).actions)
            let updates: [(taskID: ObjectID, status: TaskStatus)] = store.tasks.sorted.compactMap { task in
                guard task.status.state >= .assigned, !task.status.state.isTerminal else { return nil }
                if task.desiredState > .running { return (task.id, TaskStatus(timestamp: time, state: .shutdown)) }
                guard starting, task.desiredState == .running else { return nil }
                return (task.id, TaskStatus(timestamp: time, state: .running))
            }
            commit(StatusUpdate.statusActions(store, updates: updates, at: time))
        }
    }

    private mutating func submit(_ request: ControlRequest) throws {
        commit(try RequestHandler(store: store, time: time, nodeID: "n1").handle(request, using: &generator).actions)
    }

    private mutating func update(_ change: (inout ServiceSpec) -> Void) throws {
        let service: Service = try #require(store.services.named("web"))
        var spec: ServiceSpec = service.spec
        change(&spec)
        try submit(.updateService(id: service.id, version: service.version.index, spec, ServiceUpdateOptions()))
    }

    private mutating func create(isGlobal: Bool, steps: String) throws {
        var spec: ServiceSpec = NodeHarness.spec("web", replicas: 4, image: "v1")
        if isGlobal { spec.mode = ServiceMode(global: GlobalMode()) }
        spec.set("canary.steps", steps)
        try submit(.createService(spec, registryAuth: nil))
        run()
        try update { $0.taskTemplate.containerSpec?.image = "v2" }
    }

    private mutating func changeNode(_ id: ObjectID?, _ change: (inout Node) -> Void) throws {
        var node: Node = try #require(store.nodes[id ?? ""])
        change(&node)
        commit([.update(.node(node))])
    }

    @Test(arguments: [(1, "data", true), (4, "data", false), (4, "data-{{.Task.Slot}}", true)])
    mutating func `a canary gives a volume no second writer, unless the update order allows it`(
        replicas: Int, volume: String, isRefused: Bool
    ) throws {
        var spec: ServiceSpec = NodeHarness.spec("web", replicas: 1, image: "v1")
        spec.mode.replicated?.replicas = UInt64(replicas)
        spec.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: volume, target: "/data")]
        spec.set("canary.steps", "10%:manual")
        try submit(.createService(spec, registryAuth: nil))
        run(seconds: 5)
        var message: String = ""
        do { try update { $0.taskTemplate.containerSpec?.image = "v2" } } catch { message = "\(error)" }
        #expect(message.contains("both versions would write to \(volume)") == isRefused)
        try update {
            $0.taskTemplate.containerSpec?.image = "v2"
            $0.updateConfig = UpdateConfig(order: "start-first")
        }
        run(seconds: 5)
        #expect(canaries.count == 1)
    }

    @Test mutating func `a promoted canary replaces all tasks of a single writer without volumes`() throws {
        try create(isGlobal: false, steps: "25%:1s")
        try update { $0.set("volume.single-writer", "true") }
        run(seconds: 5)
        for _ in 0..<40 {
            run(seconds: 1)
            let prepared: [(taskID: ObjectID, status: TaskStatus)] = wanted.filter { $0.status.state == .assigned }
                .map { ($0.id, TaskStatus(timestamp: time, state: .ready)) }
            commit(StatusUpdate.statusActions(store, updates: prepared, at: time))
        }
        #expect(status?.state == "completed" && wanted.map(\.image) == ["v2", "v2", "v2", "v2"])
    }

    @Test(arguments: [1, 500])
    mutating func `a global service gets canaries on a share of its nodes`(maximumActions: Int) throws {
        try create(isGlobal: true, steps: "50%:manual")
        run(maximumActions: maximumActions)
        #expect(Set(canaries.map(\.nodeID)).count == 2 && wanted.count == 6)
        try update { $0.set("do", "promote") }
        run(seconds: 60, maximumActions: maximumActions)
        #expect(status?.state == "completed")
        #expect(wanted.map(\.image) == ["v2", "v2", "v2", "v2"] && Set(wanted.map(\.nodeID)).count == 4)
    }

    @Test(arguments: [false, true])
    mutating func `a canary on a drained node serves until its replacement runs`(isGlobal: Bool) throws {
        try create(isGlobal: isGlobal, steps: "25%:manual")
        run()
        let first: SwarmTask = try #require(canaries.first)
        try changeNode(first.nodeID) { $0.spec.availability = "drain" }
        run(starting: false)
        #expect(canaries.count == 2)
        run()
        #expect(canaries.count == 1 && !wanted.contains { $0.nodeID == first.nodeID })
        #expect(wanted.count { $0.image == "v1" } == (isGlobal ? 3 : 4))
        #expect(status?.awaitsPromotion == true)
    }

    @Test mutating func `a start-first global service leaves an excluded node once it serves elsewhere`() throws {
        let nodes: [ObjectID] = store.nodes.ids
        var spec: ServiceSpec = NodeHarness.spec("web", image: "v1")
        (spec.mode, spec.updateConfig) = (ServiceMode(global: GlobalMode()), UpdateConfig(order: "start-first"))
        try submit(.createService(spec, registryAuth: nil))
        run()
        try update { $0.taskTemplate.placement = Placement(constraints: ["node.id==\(nodes[0])"]) }
        run(seconds: 60)
        #expect(wanted.map(\.nodeID) == [nodes[0]] && status?.state == "completed" && store.tasks.count == 4)
        try update { $0.taskTemplate.placement = Placement(constraints: ["node.id==\(nodes[1])"]) }
        run(starting: false)
        #expect(Set(wanted.map(\.nodeID)) == [nodes[0], nodes[1]])
        run(seconds: 60)
        #expect(wanted.map(\.nodeID) == [nodes[1]] && status?.state == "completed")
    }

    @Test mutating func `a lost node is no failure of the canary`() throws {
        try create(isGlobal: false, steps: "25%:manual")
        run()
        let first: SwarmTask = try #require(canaries.first)
        try changeNode(first.nodeID) { $0.status.state = "down" }
        run()
        #expect(canaries.map(\.status.state) == [.running] && canaries.first?.id != first.id)
        #expect(status?.awaitsPromotion == true)
    }

    @Test mutating func `a step waits until every balancer has its tasks`() throws {
        try create(isGlobal: false, steps: "25%:1s")
        run(starting: false)
        var task: SwarmTask = try #require(canaries.first)
        task.awaitsRouting = true
        commit([.update(.task(task))])
        run()
        #expect(status?.message == "canary step 1 of 1 (25%): starting tasks")
    }

    @Test mutating func `a slot whose old and new task fail together gets one replacement`() throws {
        try create(isGlobal: false, steps: "25%:manual")
        run()
        try update { $0.set("do", "promote") }
        run(starting: false)
        let pair: [SwarmTask] = wanted.filter { $0.slot == 2 }
        try #require(pair.count == 2)
        let failed: TaskStatus = TaskStatus(timestamp: time, state: .failed)
        commit(StatusUpdate.statusActions(store, updates: pair.map { (taskID: $0.id, status: failed) }, at: time))
        run()
        #expect(wanted.count { $0.slot == 2 } == 1)
    }

    @Test mutating func `a global canary that fits no node is rolled back`() throws {
        try create(isGlobal: true, steps: "25%:manual")
        try update { spec in
            spec.set("update.deadline", "10s")
            spec.taskTemplate.placement = Placement(constraints: ["node.labels.gpu==yes"])
        }
        run()
        #expect(status?.message?.hasSuffix("no active node satisfies its placement") == true)
        #expect(wanted.map(\.image) == ["v1", "v1", "v1", "v1"])
    }
}
