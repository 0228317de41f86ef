import Store
import SwarmCore
import SwarmModel

@testable import Orchestration

/// One autoscaled service on one node, whose steps are carried out at once.
struct ScaledService {
    var store = ObjectStore()
    var autoscaler: Autoscaler
    var now = Instant.zero
    /// The load of the whole service, which its ready tasks share.
    var cpus = 0.0
    var connections = 0
    /// Of each task.
    var bytes: UInt64 = 0
    var query: Result<Double, SwarmError> = .success(0)
    /// Slots whose task is not ready, and slots whose task has no sample.
    var hasBeenReady = false
    var unready: Set<Int> = []
    var silent: Set<Int> = []
    var refusal: SwarmError?
    private var counters: [ObjectID: UInt64] = [:]

    /// Each task reserves one CPU and 100 MiB.
    static func spec(_ options: [String: String], replicas: UInt64? = nil) -> ServiceSpec {
        var spec = ServiceSpec(name: "web", mode: ServiceMode(replicated: ReplicatedMode(replicas: replicas)))
        spec.labels = Dictionary(uniqueKeysWithValues: options.map { ("com.swarmd.autoscale." + $0.key, $0.value) })
        spec.taskTemplate.resources = ResourceRequirements(
            reservations: Resources(nanoCPUs: 1_000_000_000, memoryBytes: 100 << 20))
        return spec
    }

    init(replicas: UInt64, _ options: [String: String]) {
        autoscaler = Autoscaler(store, at: now)
        apply([.create(.service(Service(id: "s", spec: Self.spec(["max": "50"].merging(options) { $1 }))))])
        setReplicas(replicas)
        changeLeader()
    }

    var service: Service { store.services["s"] ?? Service(id: "removed") }
    var replicas: UInt64 { service.spec.replicas }
    var status: AutoscaleStatus? { autoscaler.status(of: "s") }
    private var time: Timestamp { Timestamp(nanoseconds: now.nanoseconds) }

    mutating func changeLeader() { autoscaler = Autoscaler(store, at: now) }

    mutating func change(_ body: (inout Service) -> Void) {
        var service = service
        body(&service)
        apply([.update(.service(service))])
    }

    /// `extra` tasks run beside the replicas, as during an update.
    mutating func setReplicas(_ count: UInt64, extra: Int = 0) {
        change { $0.spec.mode.replicated?.replicas = count }
        apply(store.tasks.sorted.map { .remove(.task, $0.id) })
        apply(
            (0..<Int(count) + extra).map { slot in
                var task = SwarmTask(id: "t\(slot)", serviceID: "s", slot: slot, nodeID: "n")
                task.status.state = .running
                if hasBeenReady {
                    task.status.isNotReady = unready.contains(slot)
                } else if unready.contains(slot) {
                    task.status.state = .starting
                }
                return .create(.task(task))
            })
    }

    /// Runs that many rounds, and returns the count after each.
    @discardableResult mutating func run(_ rounds: Int) -> [UInt64] {
        (0..<rounds).map { _ in
            runRound()
            return replicas
        }
    }

    private mutating func runRound() {
        let before = now
        now = max(now, autoscaler.nextRound ?? now)
        guard let round = autoscaler.beginRound(in: store, at: now) else { return }
        let ready = store.tasks.sorted.filter(\.isSampled)
        var samples = NodeSamples(at: now)
        for task in ready {
            counters[task.id, default: 0] += UInt64(
                cpus / Double(ready.count) * Double((now - before).wholeNanoseconds))
            guard !silent.contains(task.slot ?? 0) else { continue }
            if round.requests["n"]?.usage.contains(task.id) == true {
                samples.usage[task.id] = .init(cpuNanoseconds: counters[task.id] ?? 0, memoryBytes: bytes)
            }
            if round.requests["n"]?.connections.contains(task.id) == true {
                samples.connections[task.id] = UInt64(connections / ready.count)
            }
        }
        let results = RoundResults(nodes: ["n": samples], queries: ["q": query])
        for (_, step) in autoscaler.finish(round, results, in: store, at: now, time: time) {
            if let refusal { return autoscaler.stepFailed(for: "s", refusal) }
            change { $0.scalingDecisions = [step.decision] }
            setReplicas(step.decision.to)
        }
    }

    private mutating func apply(_ actions: [StoreAction]) {
        _ = store.apply(Transaction(actions: actions, time: time), at: store.index + 1)
    }
}
