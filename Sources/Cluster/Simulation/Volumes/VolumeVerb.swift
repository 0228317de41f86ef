import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// What a user can do to a service of the ``VolumeWorkload``, or to one of its volumes, at any moment.
enum VolumeVerb: CaseIterable {
    case deploy, deployFaulty, constrain, rollBack, scale, remove, schedule, drain
    case move, backUp, restore, restoreAll, verify, startEmpty, cancel

    static let operations: [VolumeVerb] = [.move, .backUp, .restore, .restoreAll, .verify, .startEmpty, .cancel]

    /// Nil if the verb does not apply to the service now.
    func request(for service: Service, _ kind: VolumeWorkload.Kind, _ world: inout World) throws -> ControlRequest? {
        let store: ObjectStore = world.checker.truth
        let names: [String] = store.trackedVolumes(of: service, slot: 1 + world.below(2))
        let volume: TrackedVolume? = names.isEmpty ? nil : store.volumes[world.pick(names)]
        var (spec, options): (ServiceSpec, ServiceUpdateOptions) = (service.spec, ServiceUpdateOptions())
        switch self {
        case .deploy, .deployFaulty:
            let behavior: SimulatedApplication.Behavior = self == .deploy ? .good : world.pick([.missing, .crashing])
            spec.taskTemplate.containerSpec?.image =
                SimulatedApplication(version: "v\(world.steps)", behavior: behavior).image
        case .constrain:
            // Constraints on two services of one volume could keep them apart for good.
            guard let node = volume?.node, ![.sticky, .partner, .job].contains(kind) else { return nil }
            spec.taskTemplate.placement = Placement(constraints: ["node.hostname!=\(node)"])
        case .rollBack: options.rollback = true
        case .scale where kind == .replicas: spec.mode.replicated?.replicas = UInt64(2 + world.below(2))
        case .scale:
            spec.mode.replicated?.replicas = UInt64(world.below([.perSlot, .sticky, .together].contains(kind) ? 4 : 2))
        case .remove: return .removeService(id: service.id)
        case .schedule:
            spec[option: "backup.target"] = VolumeWorkload.target
            spec[option: "backup.schedule"] = "@every 3s"
            spec[option: "backup.mode"] = world.pick(["pause", "stop"])
        case .drain:
            let drained: Node? = store.nodes.sorted.first { $0.spec.availability != "active" }
            guard var node = drained ?? store.nodes[volume?.node ?? ""] else { return nil }
            node.spec.availability = drained == nil ? "drain" : "active"
            return .updateNode(id: node.id, version: node.version.index, node.spec)
        case .move, .backUp, .restore, .restoreAll, .verify, .startEmpty, .cancel:
            return try volume.flatMap { try request(for: $0, &world) }
        }
        return .updateService(id: service.id, version: service.version.index, spec, options)
    }

    /// For one of ``operations``.
    func request(for volume: TrackedVolume, _ world: inout World) throws -> ControlRequest? {
        try command(for: volume, &world).map(LeaderCommand.volume)?.request()
    }

    private func latest(of name: String, _ world: World) -> VolumeOperation.Restore? {
        world.volumes.check.snapshots.lastIndex { $0.name == name }
            .map { VolumeOperation.Restore(volume: name, target: VolumeWorkload.target, snapshot: String($0)) }
    }

    private func command(for volume: TrackedVolume, _ world: inout World) -> VolumeCommand? {
        let (name, node): (String, ObjectID) = (volume.name, world.pick(world.nodes).id)
        switch self {
        case .backUp:
            let mode: BackupMode = world.pick(BackupMode.allCases)
            return .backup(volume: name, target: nil, mode: mode, command: mode == .command ? "dump" : nil)
        case .verify:
            return latest(of: name, world).map { .verify($0, node: nil, command: nil, timeoutNanoseconds: nil) }
        case .restoreAll:
            let names: [String] = world.checker.truth.volumes.all.map(\.name).filter {
                $0.hasPrefix(VolumeWorkload.volumePrefix)
            }
            return .restoreAll(names.compactMap { latest(of: $0, world) }.map { .init($0, node: nil) }, stack: "all")
        case .restore:
            guard let source = latest(of: name, world) else { return nil }
            return .restore(volume: name, from: source, node: world.chance(500) ? node : nil, stack: nil)
        case .startEmpty: return .startEmpty(volume: name, node: world.chance(500) ? node : nil)
        case .cancel: return world.checker.truth.volumes.activeOperations.first.map { .cancel(operation: $0.id) }
        default: return .move(volume: name, to: node)
        }
    }
}
