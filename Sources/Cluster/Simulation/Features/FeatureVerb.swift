import Admission
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// What a user or the autoscaler can do to a ``DrawnService`` at any moment.
enum FeatureVerb: CaseIterable {
    case deploy, deployFaulty, deployWithOption, deployWithoutOptions, setOption, removeOption, protect
    case scale, autoscale, promote, rollBack, rollBackToRevision, rebalance, remove
    case quarantine, release, quota, drain

    /// Nil if the verb does not apply to the service now.
    func request(for service: Service, _ drawn: DrawnService, _ world: inout World) throws -> ControlRequest? {
        let store: ObjectStore = world.checker.truth
        let features: [String] = OptionGenerator.features.keys.sorted()
        let feature: String = world.pick(features)
        let tasks: [SwarmTask] = store.tasks(ofService: service.id).filter { !$0.status.state.isTerminal }
        var (spec, options): (ServiceSpec, ServiceUpdateOptions) = (service.spec, ServiceUpdateOptions())
        switch self {
        case .deploy: spec = drawn.newVersion(of: spec, behaving: .good, &world)
        case .deployFaulty:
            let fault: SimulatedApplication.Behavior = world.pick([.missing, .crashing, .unready])
            spec = drawn.newVersion(of: spec, behaving: fault, &world)
        case .deployWithOption:
            spec = drawn.newVersion(of: drawn.adding(feature, to: spec, &world), behaving: .good, &world)
        case .deployWithoutOptions:
            spec = drawn.removing(features.filter { _ in world.chance(300) }, from: spec)
            spec = drawn.newVersion(of: spec, behaving: .good, &world)
        case .setOption: spec = drawn.adding(feature, to: spec, &world)
        case .removeOption: spec = drawn.removing([feature], from: spec)
        case .protect:
            let (key, value): (String, String) = world.pick(ProtectionCheck.standing)
            guard spec[option: key] == nil else { return nil }
            spec[option: key] = value
        case .scale:
            let count: Int = world.chance(150) ? 0 : 1 + world.below(4)
            spec.mode.replicated?.replicas = UInt64(min(count, drawn.maximumReplicas))
        case .autoscale:
            guard let bounds = spec.autoscaleBounds, spec.replicas > 0 else { return nil }
            let count: UInt64 = world.pick(Array(bounds))
            let decision = ScalingDecision(
                time: .zero, from: spec.replicas, to: count, metric: "connections", unit: "connections", value: 1,
                target: 1, desired: count)
            let step = ScalingStep(version: service.version.index, decision: decision)
            return try LeaderCommand.scale(service: service.id, step).request()
        case .promote: drawn.draw("do", in: &spec, &world)
        case .rollBack: options.rollback = true
        case .rollBackToRevision:
            let history = try ServiceHistory(of: service, in: store)
            return try history.rollback(to: world.pick(history.revisions).number)
        case .rebalance: return try LeaderCommand.place(service: service.id, PlacementRequest()).request()
        case .remove: return .removeService(id: service.id)
        case .quarantine:
            let id: ObjectID = world.pick(tasks.map(\.id) + [service.id])
            return try LeaderCommand.quarantine(id, QuarantineRequest(reason: nil)).request()
        case .release:
            let id: ObjectID? = service.quarantine != nil ? service.id : tasks.first { $0.quarantine != nil }?.id
            return try id.map(LeaderCommand.release)?.request()
        case .quota:
            if let removal = Self.quotaRemoval(in: store) { return removal }
            let quota = StackPolicy(memoryBytes: world.pick([256 << 20, 1 << 30]))
            return .resource(.create(try CustomResourceSpec(name: DrawnService.stack, quota)))
        case .drain:
            let drained: [ObjectID] = store.nodes.sorted.filter { $0.spec.availability != "active" }.map(\.id)
            let candidates: [ObjectID] = drained + (drained.count < 2 ? tasks.compactMap(\.nodeID) : [])
            guard !candidates.isEmpty, var node = store.nodes[world.pick(candidates)] else { return nil }
            node.spec.availability = drained.contains(node.id) ? "active" : world.pick(["drain", "drain", "pause"])
            return .updateNode(id: node.id, version: node.version.index, node.spec)
        }
        return .updateService(id: service.id, version: service.version.index, spec, options)
    }

    static func quotaRemoval(in store: ObjectStore) -> ControlRequest? {
        store.resource(ofKind: StackPolicy.kind, named: DrawnService.stack).map {
            .resource(.remove(kind: StackPolicy.kind, id: $0.id))
        }
    }
}
