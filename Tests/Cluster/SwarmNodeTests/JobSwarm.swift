import Allocation
import Jobs
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Two nodes with scheduled jobs, without agents. Time begins on a full hour.
struct JobSwarm {
    var store = ObjectStore()
    var time = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    var principal = Principal.daemon
    private var generator = SeededGenerator(seed: 1)
    private(set) var revisitAt: Timestamp?

    init() {
        let nodes: [StoreAction] = ["n1", "n2"].map { id in
            var node = Node(id: id, spec: NodeSpec(role: "worker", availability: "active"))
            (node.status.state, node.description.featureLevel) = ("ready", .newest)
            return .create(.node(node))
        }
        commit([.create(.cluster(Cluster(id: "c1")))] + nodes)
    }

    static func spec(_ name: String, _ options: [String: String], stack: String? = nil) -> ServiceSpec {
        var spec = ServiceSpec(name: stack.map { "\($0)_\(name)" } ?? name, labels: [:])
        for (key, value) in options { spec.labels?["com.swarmd.cron." + key] = value }
        spec.labels?[StackLabel.namespace] = stack
        spec.mode = ServiceMode(replicatedJob: ReplicatedJobMode())
        spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox")
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "none")
        return spec
    }

    func job(_ name: String) throws -> ScheduledJob {
        try #require(store.services.named(name).flatMap(ScheduledJob.init))
    }
    func states(_ name: String) throws -> [JobRun.State] { try job(name).log.runs.map(\.state) }
    func tasks(_ name: String) -> [SwarmTask] { store.tasks(ofService: store.services.named(name)?.id ?? "") }
    func live(_ name: String) -> [SwarmTask] { tasks(name).filter { !$0.status.state.isTerminal } }

    mutating func commit(_ actions: [StoreAction]) {
        #expect(store.apply(Transaction(actions: actions, time: time), at: store.index + 1).rejected.isEmpty)
    }

    @discardableResult
    mutating func submit(_ request: ControlRequest) throws -> ControlResponse {
        var handler = RequestHandler(store: store, time: time, nodeID: "n1")
        handler.principal = principal
        let outcome = try handler.handle(request, using: &generator)
        commit(outcome.actions)
        advance(0)
        return outcome.response
    }

    @discardableResult
    mutating func create(_ name: String, _ options: [String: String], stack: String? = nil) throws -> ControlResponse {
        try submit(.createService(Self.spec(name, options, stack: stack), registryAuth: nil))
    }

    mutating func update(_ name: String, _ change: (inout ServiceSpec) -> Void) throws {
        var service = try #require(store.services.named(name))
        change(&service.spec)
        try submit(.updateService(id: service.id, version: service.version.index, service.spec, .init()))
    }

    mutating func command(_ action: JobCommand.Action, _ names: String...) throws {
        let command = JobCommand(action, serviceIDs: names.compactMap { store.services.named($0)?.id })
        try submit(LeaderCommand.job(command).request())
    }

    /// Lets the time pass at once, and plans until nothing changes.
    mutating func advance(_ seconds: Int) {
        time = time + .seconds(seconds)
        for _ in 0..<100 {
            let plan = Planner.plan(store, at: time, facts: AllocationFacts(), seed: generator.next())
            (store.settled, revisitAt) = (plan.settled, plan.revisitAt)
            guard !plan.actions.isEmpty || plan.revisitAt == time else { return }
            commit(plan.actions)
        }
        Issue.record("the planner does not come to rest")
    }

    /// Reports that state for all live tasks of the job.
    mutating func report(_ name: String, _ state: TaskState, error: String = "exit 1") {
        let status = TaskStatus(timestamp: time, state: state, err: state == .failed ? error : nil)
        commit(StatusUpdate.statusActions(store, updates: live(name).map { ($0.id, status) }, at: time))
        advance(0)
    }

    mutating func loseNode(of name: String) throws {
        var node = try #require(store.nodes[live(name).first?.nodeID ?? ""])
        node.status.state = "down"
        commit([.update(.node(node))])
        advance(0)
    }
}
