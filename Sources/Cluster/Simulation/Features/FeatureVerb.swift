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
    case quarantine, release, quota, drain, restart, constrain, rotateSecret, commandJob
    case run, addGuest, removeGuest, operateOnVolume, setLossPolicy

    /// Nil if the verb does not apply to the service now.
    func request(for service: Service, _ drawn: DrawnService, _ world: inout World) throws -> ControlRequest? {
        let store: ObjectStore = world.checker.truth
        let features: [String] = OptionGenerator.ownFeatures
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
            var quota = StackPolicy(memoryBytes: world.pick([256 << 20, 1 << 30]))
            quota.allowTo = world.pick([nil, "10.0.0.0/8,internet"])
            return .resource(.create(try CustomResourceSpec(name: DrawnService.stack, quota)))
        case .drain:
            let drained: [ObjectID] = store.nodes.sorted.filter { $0.spec.availability != "active" }.map(\.id)
            let candidates: [ObjectID] = drained + (drained.count < 3 ? tasks.compactMap(\.nodeID) : [])
            guard !candidates.isEmpty, var node = store.nodes[world.pick(candidates)] else { return nil }
            node.spec.availability = drained.contains(node.id) ? "active" : world.pick(["drain", "drain", "pause"])
            return .updateNode(id: node.id, version: node.version.index, node.spec)
        case .restart: spec.taskTemplate.forceUpdate = (spec.taskTemplate.forceUpdate ?? 0) + 1
        case .constrain:
            let node: ObjectID? = spec.taskTemplate.placement == nil ? tasks.compactMap(\.nodeID).first : nil
            spec.taskTemplate.placement = node.map { Placement(constraints: ["node.hostname!=\($0)"]) }
        case .rotateSecret:
            guard let secret = store.secrets.named(SharingWorkload.secret) else { return nil }
            var new = SecretSpec(name: SharingWorkload.secret, data: world.pick(["eA==", "eQ==", "eg=="]))
            new.labels = [ServiceAction.label: "rotate"]
            return try LeaderCommand.rotateSecret(secret.id, version: secret.version.index, new).request()
        case .commandJob:
            guard spec.isJob else { return nil }
            let command = JobCommand(world.pick([.trigger, .retry, .cancel]), serviceIDs: [service.id])
            return try LeaderCommand.job(command).request()
        case .run: return try GuestWriter.oneOff(of: service, in: world)
        case .addGuest:
            guard var mount = spec.taskTemplate.containerSpec?.mounts?.first, mount.type != "bind" else { return nil }
            mount.source = mount.source?.replacing("{{.Task.Slot}}", with: "1")
            return GuestWriter.service(with: mount, isJob: world.chance(500))
        case .removeGuest:
            return store.services.sorted.first(where: GuestWriter.isGuest).map { .removeService(id: $0.id) }
        case .operateOnVolume:
            guard let volume = Self.volume(of: service, &world) else { return nil }
            return try world.pick(VolumeVerb.operations + [.move, .backUp, .backUp]).request(for: volume, &world)
        case .setLossPolicy:
            return try LeaderCommand.volume(.setLossPolicy(world.pick([.wait, .startEmpty]))).request()
        }
        return .updateService(id: service.id, version: service.version.index, spec, options)
    }

    private static func volume(of service: Service, _ world: inout World) -> TrackedVolume? {
        let store: ObjectStore = world.checker.truth
        let names: [String] = (store.sidecars(of: service) + [service]).flatMap { owner in
            (1...3).flatMap { store.trackedVolumes(of: owner, slot: $0) }
        }
        let volumes: [TrackedVolume] = names.compactMap { store.volumes[$0] }
        return volumes.isEmpty ? nil : world.pick(volumes)
    }

    static func quotaRemoval(in store: ObjectStore) -> ControlRequest? {
        store.resource(ofKind: StackPolicy.kind, named: DrawnService.stack).map {
            .resource(.remove(kind: StackPolicy.kind, id: $0.id))
        }
    }
}
