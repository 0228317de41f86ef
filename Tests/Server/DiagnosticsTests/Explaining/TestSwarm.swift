import Allocation
import Orchestration
import Reports
import Scheduling
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

/// A store that the real reconciler, allocator and scheduler work on. Tests play the agents and move the clock.
struct TestSwarm {
    private(set) var store = ObjectStore()
    private(set) var now = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    private var generator = SeededGenerator(seed: 1)

    /// Nodes `node1`, `node2` and so on, with 4 CPUs and 8 GiB each.
    init(nodes count: Int, _ change: (Int, inout Node) -> Void = { _, _ in }) {
        apply([.create(.cluster(Cluster(id: "cluster")))])
        for number in 1...count { addNode(number) { change(number, &$0) } }
    }

    mutating func addNode(_ number: Int, _ change: (inout Node) -> Void = { _ in }) {
        var node = Node(id: "id-node\(number)")
        node.description = NodeDescription(
            hostname: "node\(number)", platform: Platform(architecture: "x86_64", os: "linux"))
        node.description.resources = Resources(nanoCPUs: 4_000_000_000, memoryBytes: 8 << 30)
        node.status.state = "ready"
        change(&node)
        apply([.create(.node(node))])
    }

    mutating func apply(_ actions: [StoreAction]) {
        #expect(store.apply(Transaction(actions: actions, time: now), at: store.index + 1).rejected.isEmpty)
    }

    mutating func plan() {
        for _ in 0..<10 {
            var draft = StoreDraft(store, maximumActions: .max)
            _ = Reconciler.reconcile(&draft, at: now, using: &generator)
            Allocator.allocate(&draft, at: now, facts: AllocationFacts())
            Scheduler.schedule(&draft, at: now)
            guard !draft.actions.isEmpty else { return }
            apply(draft.actions)
        }
        Issue.record("the planner does not settle")
    }

    mutating func advance(_ seconds: Int) {
        now = now + .seconds(seconds)
        plan()
    }

    mutating func create(_ name: String = "web", replicas: UInt64 = 1, _ change: (inout ServiceSpec) -> Void = { _ in })
    {
        var spec = ServiceSpec(
            name: name, labels: [:], mode: ServiceMode(replicated: ReplicatedMode(replicas: replicas)))
        spec.taskTemplate = TaskSpec(containerSpec: ContainerSpec(image: "app:1"), placement: Placement())
        change(&spec)
        let job = spec.isJob ? JobStatus(jobIteration: ObjectVersion()) : nil
        var service = Service(id: "id-\(name)", spec: spec, jobStatus: job)
        service.editImposedRules { $0.closesMetadata = true }
        apply([.create(.service(service))])
        plan()
    }

    mutating func changeService(_ name: String = "web", _ change: (inout Service) -> Void) throws {
        var service = try #require(store.services.named(name))
        change(&service)
        apply([.update(.service(service))])
        advance(1)
    }

    /// Deploys the image `app:2`.
    mutating func update(_ change: (inout ServiceSpec) -> Void = { _ in }) throws {
        advance(1)
        let start = now
        try changeService { service in
            service.previousSpec = service.spec
            service.spec.taskTemplate.containerSpec?.image = "app:2"
            change(&service.spec)
            if !service.spec.options.canarySteps.isEmpty { service.canary = CanaryProgress(at: start) }
        }
        prepareStandbys()
    }

    private mutating func prepareStandbys() {
        for task in store.tasks.sorted where task.isWaitingStandby && task.status.state == .assigned {
            report(task, .ready)
        }
    }

    mutating func changeNode(_ id: ObjectID?, _ change: (inout Node) -> Void) throws {
        var node = try #require(store.nodes[id ?? ""])
        change(&node)
        apply([.update(.node(node))])
        advance(1)
    }

    /// The newest task of a slot.
    func task(_ name: String = "web.1") throws -> SwarmTask {
        try #require(store.tasks.sorted.filter { $0.displayName == name }.max { $0.createdAt < $1.createdAt })
    }

    mutating func report(_ task: SwarmTask, _ state: TaskState, _ change: (inout TaskStatus) -> Void = { _ in }) {
        now = now + .milliseconds(1)
        var status = TaskStatus(timestamp: now, state: state)
        if state >= .starting, state != .rejected {
            status.containerStatus = ContainerStatus(containerID: "c", exitCode: 0)
        }
        change(&status)
        apply(StatusUpdate.statusActions(store, updates: [(task.id, status)], at: now))
        plan()
    }

    mutating func fail(_ name: String = "web.1", code: Int = 1, suffix: String = "") throws {
        report(try task(name), .failed) { status in
            status.containerStatus?.exitCode = code
            status.err = "task: non-zero exit (\(code))" + suffix
        }
    }

    /// Reports every task that is to stop as stopped.
    mutating func stopTasks() {
        prepareStandbys()
        for task in store.tasks.sorted where !task.isWanted && !task.hasEnded { report(task, .shutdown) }
    }

    /// Reports every task that has a node and is to run as running.
    mutating func startTasks() {
        for task in store.tasks.sorted
        where task.isWanted && task.desiredState >= .running && (.assigned ..< .running).contains(task.status.state) {
            report(task, .running)
        }
    }

    func explain(
        _ name: String = "web", kind: Explanation.Kind? = nil, for audience: Explainer.Audience = Explainer.Audience(),
        listsAll: Bool = false
    ) throws -> Explanation {
        try Explainer(store, at: now, for: audience, listsAll: listsAll).explain(name, kind: kind)
    }

    func finding(_ reason: String, of name: String = "web") throws -> Explanation.Finding {
        try explain(name).finding(reason)
    }
}

extension Explanation {
    var reasons: [String] { findings.map(\.reason) }

    func finding(_ reason: String) throws -> Explanation.Finding {
        try #require(findings.first { $0.reason == reason }, "\(reason) is not among \(reasons)")
    }

    func mentions(_ text: String) -> Bool { String(describing: self).contains(text) }
}

extension Explanation.NodeGroup {
    /// For each listed node, its name and the details of the filters that it fails.
    var failures: [String] {
        nodes.map { node in "\(node.name): " + node.checks.filter { !$0.isPassed }.map(\.detail).joined(separator: "; ")
        }
    }
}

extension ServiceSpec {
    mutating func reserve(cpus: Int64? = nil, gibibytes: Int64? = nil) {
        let amounts = Resources(nanoCPUs: cpus.map { $0 * 1_000_000_000 }, memoryBytes: gibibytes.map { $0 << 30 })
        taskTemplate.resources = ResourceRequirements(reservations: amounts)
    }

    mutating func constrain(_ constraints: String...) { taskTemplate.placement?.constraints = constraints }

    mutating func publishOnHost(_ port: UInt32) {
        endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: port, publishMode: "host")])
    }
}
