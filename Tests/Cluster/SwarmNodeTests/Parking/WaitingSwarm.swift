import Allocation
import Orchestration
import Scheduling
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// A leader whose plans are made one at a time, each compared with the plan of a leader that has parked no task.
struct WaitingSwarm {
    private(set) var store = ObjectStore()
    var time = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    var generator: SeededGenerator
    /// How often the allocator and the scheduler have tried a task.
    private(set) var tries: Int = 0
    /// The first plan that parking has changed.
    private(set) var difference: String?

    /// Each node has 4 CPUs.
    init(nodes: Int, seed: UInt64 = 1) {
        generator = SeededGenerator(seed: seed)
        commit([.create(.cluster(Cluster(id: "c1")))])
        for number in 1...nodes {
            var node = Node(id: "n\(number)", spec: NodeSpec(role: "worker", availability: "active"))
            (node.status.state, node.description.featureLevel, node.description.hostname) = ("ready", .newest, node.id)
            node.description.resources = Resources(nanoCPUs: 4_000_000_000, memoryBytes: 8 << 30)
            commit([.create(.node(node))])
        }
    }

    mutating func commit(_ actions: [StoreAction]) {
        _ = store.apply(Transaction(actions: actions, time: time), at: store.index + 1)
    }

    mutating func submit(_ request: ControlRequest) throws {
        commit(try RequestHandler(store: store, time: time, nodeID: "n1").handle(request, using: &generator).actions)
    }

    mutating func addNetwork(_ name: String, subnet: String) throws {
        var spec = NetworkSpec(name: name)
        spec.ipamOptions = IPAM(configs: [IPAMConfig(subnet: subnet)])
        try submit(.createNetwork(spec))
    }

    /// Creates the service if there is none.
    mutating func deploy(_ name: String, _ change: (inout ServiceSpec) -> Void) throws {
        let stored: Service? = store.services.named(name)
        var spec: ServiceSpec = stored?.spec ?? ServiceSpec(name: name)
        spec.taskTemplate.containerSpec = spec.taskTemplate.containerSpec ?? ContainerSpec(image: "v1")
        change(&spec)
        guard let stored else { return try submit(.createService(spec, registryAuth: nil)) }
        try submit(.updateService(id: stored.id, version: stored.version.index, spec, .init()))
    }

    mutating func changeNode(_ id: ObjectID, _ change: (inout Node) -> Void) {
        guard var node = store.nodes[id] else { return }
        change(&node)
        commit([.update(.node(node))])
    }

    func tasks(_ name: String, _ state: TaskState) -> [SwarmTask] {
        store.tasks(ofService: store.services.named(name)?.id ?? "").filter { $0.status.state == state }
    }

    mutating func report(_ states: [(ObjectID, TaskState)]) {
        let updates = states.map { ($0, TaskStatus(timestamp: time, state: $1)) }
        commit(StatusUpdate.statusActions(store, updates: updates, at: time))
    }

    /// What agents that obey would report next.
    var reports: [(ObjectID, TaskState)] {
        store.tasks.sorted.compactMap { task in
            guard task.status.state >= .assigned, !task.status.state.isTerminal,
                store.nodes[task.nodeID ?? ""]?.status.state == "ready"
            else { return nil }
            let next: TaskState = task.desiredState >= .shutdown ? .shutdown : min(task.desiredState, .running)
            return next > task.status.state ? (task.id, next) : nil
        }
    }

    /// Returns the actions without committing them.
    mutating func plan(maximumActions: Int = Planner.maximumActions) -> [StoreAction] {
        time = time + .microseconds(1)
        var draft = StoreDraft(store, maximumActions: maximumActions)
        _ = Reconciler.reconcile(&draft, at: time, using: &generator)
        var plain: StoreDraft = draft
        plain.park(ParkedTasks())
        plain.park(nil)
        tries += finish(&draft)
        _ = finish(&plain)
        if difference == nil, draft.actions != plain.actions {
            difference = "at \(store.index): \(draft.actions.count) actions for \(plain.actions.count)"
        }
        store.settled = draft.store.settled
        return draft.actions
    }

    private func finish(_ draft: inout StoreDraft) -> Int {
        let allocations: Int = Allocator.allocate(&draft, at: time, facts: AllocationFacts())
        return allocations + Scheduler.schedule(&draft, at: time, preemptor: PreemptionStops(at: time))
    }

    /// Goes on until nothing happens for a minute, and returns how often tasks were tried.
    @discardableResult
    mutating func settle() -> Int {
        let before: Int = tries
        var hasWaited: Bool = false
        for _ in 0..<5000 {
            let (actions, states) = (plan(), reports)
            commit(actions)
            report(states)
            guard actions.isEmpty, states.isEmpty else {
                hasWaited = false
                continue
            }
            #expect(difference == nil)
            if hasWaited { return tries - before }
            (time, hasWaited) = (time + .seconds(60), true)
        }
        Issue.record("the planner does not come to rest")
        return .max
    }
}
