import Consensus
import Orchestration
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Autoscaled services under changing load, failing metrics, redeployments and counts that are set by hand.
///
/// Every node that takes itself for the leader runs an autoscaler, as its daemon would.
struct AutoscalingWorkload: Workload {
    private static let names: [String] = ["scaled-a", "scaled-b"]
    private static let downWindow: Duration = .seconds(3)

    private struct Leadership {
        var boot: Int
        var term: Term
        var autoscaler: Autoscaler
        /// By service, when its metrics were first read or last failed.
        var readableSince: [ObjectID: Instant] = [:]
    }

    /// By node.
    private var leaderships: [Int: Leadership] = [:]
    /// By service name, the replicas that the load needs.
    private var loads: [String: Int] = [:]

    mutating func act(in world: inout World, through manager: Int) throws(Violation) {
        let name: String = Self.names[world.below(Self.names.count)]
        if world.chance(150) { loads[name] = world.chance(500) ? 0 : world.below(10) }
        if let service = world.checker.truth.services.named(name) {
            if world.chance(80) { try world.ask(manager, .other, Self.change(of: service, &world)) }
        } else {
            try world.ask(manager, .other, .createService(Self.spec(name, &world), registryAuth: nil))
        }
        for node in world.nodes.indices { try runRound(on: node, &world) }
    }

    func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) throws(Violation) {
        for service in Self.names.compactMap(after.services.named) {
            let (count, options): (UInt64, ServiceOptions) = (service.spec.replicas, service.spec.options)
            guard count == 0 || options.autoscaleMin <= count && count <= options.autoscaleMax ?? 0 else {
                throw Violation(text: "\(service.spec.name) has \(count) replicas, which is outside its bounds")
            }
            if service.scalingDecisions?.contains(where: { $0.from == 0 || $0.to == 0 }) == true {
                throw Violation(text: "the autoscaler has scaled \(service.spec.name) from or to 0")
            }
        }
    }

    func windDown(in world: inout World, through leader: Int) {}
    func unsettled(_ store: ObjectStore) -> String? { nil }
    func owns(_ service: Service) -> Bool { Self.names.contains(service.spec.name) }
    func replacesRestCheck(of service: Service) -> Bool { false }

    private mutating func runRound(on node: Int, _ world: inout World) throws(Violation) {
        guard let machine = world.nodes[node].machine, machine.isLeader else { return leaderships[node] = nil }
        guard world.nodes[node].pausedUntil <= world.now else { return }
        let (now, time): (Instant, Timestamp) = world.clocks(of: node)
        let (store, boot, term) = (machine.store, world.nodes[node].boot, machine.consensusStatus.term)
        var leadership: Leadership =
            leaderships[node].flatMap { $0.boot == boot && $0.term == term ? $0 : nil }
            ?? Leadership(boot: boot, term: term, autoscaler: Autoscaler(store, at: now))
        defer { leaderships[node] = leadership }
        for service in Self.names.compactMap(store.services.named) {
            leadership.autoscaler.follow(service.id, service, at: now)
        }
        guard let round = leadership.autoscaler.beginRound(in: store, at: now) else { return }
        let results: RoundResults = read(round, in: store, at: now, &world)
        for (id, query) in round.queries {
            let hasFailed: Bool = (try? results.queries[query]?.get()) == nil
            if hasFailed || leadership.readableSince[id] == nil { leadership.readableSince[id] = now }
        }
        for (id, step) in leadership.autoscaler.finish(round, results, in: store, at: now, time: time) {
            world.note("\(world.nodes[node].id) scales \(id) from \(step.decision.summary)")
            let isEarly: Bool = now - (leadership.readableSince[id] ?? now) < Self.downWindow
            if step.decision.to < step.decision.from, isEarly {
                throw Violation(text: "\(id) is scaled down without a whole window of readings")
            }
            guard let request = try? CustomResourceSpec(name: id, step) else {
                throw Violation(text: "the step for \(id) is invalid")
            }
            try world.ask(node, .other, .resource(.create(request)))
        }
    }

    /// The query of a service is its name, and both metrics have a target of 10.
    private func read(_ round: SamplingRound, in store: ObjectStore, at now: Instant, _ world: inout World)
        -> RoundResults
    {
        var results = RoundResults()
        for name in round.queries.values.sorted() {
            let failure = SwarmError(.unavailable, "no answer")
            results.queries[name] =
                world.chance(70) ? .failure(failure) : .success(Double(10 * loads[name, default: 5]))
        }
        for node in world.nodes where node.isUp && node.pausedUntil <= world.now {
            var samples = NodeSamples(at: now)
            for id in round.requests[node.id]?.connections ?? [] {
                guard let spec = store.services[store.tasks[id]?.serviceID ?? ""]?.spec else { continue }
                samples.connections[id] = UInt64(10 * loads[spec.name, default: 5]) / max(spec.replicas, 1)
            }
            results.nodes[node.id] = samples
        }
        return results
    }

    private static func spec(_ name: String, _ world: inout World) -> ServiceSpec {
        let minimum: Int = 1 + world.below(3)
        let options: [(String, String)] = [
            ("min", "\(minimum)"), ("max", "\(minimum + world.below(6))"), ("connections", "10"), ("query", name),
            ("query-target", "10"), ("interval", "1s"), ("down-window", GoDuration.format(downWindow.wholeNanoseconds)),
        ]
        var spec = ServiceSpec(name: name)
        spec.labels = Dictionary(
            uniqueKeysWithValues: options.map { (ServiceOptionTable.prefix + "autoscale." + $0, $1) })
        spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox:\(world.below(2))")
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", delay: 500_000_000)
        spec.updateConfig = UpdateConfig(parallelism: 0, failureAction: "rollback", monitor: 500_000_000)
        return spec
    }

    /// A redeployment with other bounds, a rollback, or a count that is set by hand.
    private static func change(of service: Service, _ world: inout World) -> ControlRequest {
        var (spec, options): (ServiceSpec, ServiceUpdateOptions) = (service.spec, ServiceUpdateOptions())
        switch world.below(3) {
        case 0: spec = Self.spec(spec.name, &world)
        case 1: options.rollback = true
        default: spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: UInt64(world.below(12))))
        }
        return .updateService(id: service.id, version: service.version.index, spec, options)
    }
}
