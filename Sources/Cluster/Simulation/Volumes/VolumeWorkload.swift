import Scheduling
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Services whose volumes are moved, backed up and restored, while their nodes are drained and fail.
struct VolumeWorkload: Workload {
    enum Kind: String, CaseIterable {
        /// `writer`, `partner` and `job` share a volume, and `partner` has a second one.
        case single, perSlot, writer, partner, job, sticky, startFirst, startEmpty
        /// Two spread replicas on one name, with an anonymous volume, one on a file server and a temporary one.
        case replicas
        /// Two replicas that stay with their volume.
        case together

        var name: String { "vol-" + rawValue.lowercased() }

        var volumes: [String] {
            let own: String = VolumeWorkload.volumePrefix + rawValue.lowercased()
            return switch self {
            case .perSlot, .sticky: [own + "-{{.Task.Slot}}"]
            case .partner: Kind.writer.volumes + [own]
            case .replicas: ["untracked", "", "served", ""]
            case .job: Kind.writer.volumes
            case .single, .writer, .startFirst, .startEmpty, .together: [own]
            }
        }
    }

    static let volumePrefix: String = "tracked-"
    static let target: String = "vault"

    private var kinds: [Kind] = []
    private var crashes: Int = 0

    static func owns(_ service: Service) -> Bool { service.spec.name.hasPrefix("vol-") }
    func owns(_ service: Service) -> Bool { Self.owns(service) }
    func replacesRestCheck(of service: Service) -> Bool { owns(service) }

    mutating func act(in world: inout World, through manager: Int) throws(Violation) {
        if kinds.isEmpty {
            kinds = Kind.allCases.filter { _ in world.chance(600) }
            if world.nodes.count >= 3, world.chance(500) { world.volumes.drainedAtRest = world.pick(world.nodes).id }
            if kinds.isEmpty { return }
        }
        if world.volumes.ambush == nil, world.plan.hasFaults, world.chance(300) {
            let crash: MoveCrash = MoveCrash.all[(Int(world.seed % 21) * 4 + crashes * 8) % MoveCrash.all.count]
            world.volumes.ambush = (crash, world.pick([300, 1500, 6000]))
            crashes += 1
        }
        try Self.addTarget(in: &world, through: manager)
        for node in world.nodes.indices { try world.writeToVolumes(on: node) }
        for kind in kinds where world.nodes[manager].isUp {
            guard let service = world.checker.truth.services.named(kind.name) else {
                try world.ask(manager, .other, .createService(Self.spec(kind), registryAuth: nil))
                continue
            }
            guard world.chance(1200 / kinds.count) else { continue }
            let verb: VolumeVerb = world.pick(VolumeVerb.allCases + [.move, .move, .drain])
            guard let request = try? verb.request(for: service, kind, &world) else { continue }
            world.note("\(kind.name): \(verb)")
            try world.ask(manager, .other, request)
        }
    }

    func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) throws(Violation) {
        let busy: [String] = after.volumes.operations.filter { $0.isActive && $0.action != .verify }.flatMap(\.names)
        guard Set(busy).count == busy.count else { throw Violation(text: "a volume has two operations: \(busy)") }
        for service in after.services.sorted where owns(service) {
            for line in FeatureWorkload.changes(of: service, before, after) { world.note(line) }
        }
    }

    func checkPlan(from before: ObjectStore, to after: ObjectStore, at time: Timestamp, in world: World)
        throws(Violation)
    {
        for service in after.services.sorted where owns(service) { try SlotCheck.check(service, in: after) }
        try MountVerdictCheck.checkBackups(from: before, to: after)
    }

    func windDown(in world: inout World, through leader: Int) throws(Violation) {
        let store: ObjectStore = world.checker.truth
        for service in store.services.sorted where owns(service) {
            try Self.endSchedule(of: service, in: &world, through: leader)
        }
        try Self.giveUpRemovedNodes(in: &world, through: leader)
        try Self.drainForRest(in: &world, through: leader)
    }

    static func drainForRest(in world: inout World, through leader: Int) throws(Violation) {
        guard var node = world.volumes.drainedAtRest.flatMap({ world.checker.truth.nodes[$0] }),
            node.spec.availability != "drain"
        else { return }
        node.spec.availability = "drain"
        try world.ask(leader, .changeNode, .updateNode(id: node.id, version: node.version.index, node.spec))
    }

    func unsettled(_ store: ObjectStore) -> String? {
        for service in store.services.sorted where owns(service) {
            let tasks: [SwarmTask] = store.tasks(ofService: service.id).filter { !$0.status.state.isTerminal }
            let open: [SwarmTask] = tasks.filter { task in
                guard let node = store.nodes[task.nodeID ?? ""] else { return !Self.mayWait(task, of: service, store) }
                return task.status.state != .running || task.desiredState != .running
                    || node.spec.availability == "drain" || !node.satisfies(service.spec.taskTemplate.placement)
            }
            if let task = open.first {
                return "task \(task.containerName)@\(task.nodeID ?? "-") is \(task.status.state)->\(task.desiredState) "
                    + (task.status.err ?? "")
            }
            guard tasks.allSatisfy({ $0.nodeID != nil }) else { continue }
            let done: Int = store.tasks(ofService: service.id).count { $0.status.state == .complete }
            if service.spec.isJob ? done == 0 : tasks.count != service.spec.replicas {
                return "\(service.spec.name) has \(tasks.count) tasks"
            }
            if service.updateStatus?.isInProgress == true { return "\(service.spec.name) is being updated" }
        }
        return nil
    }

    /// Whether no node suits all services of the task's volumes, or its sticky slot's node is drained.
    private static func mayWait(_ task: SwarmTask, of service: Service, _ store: ObjectStore) -> Bool {
        guard task.status.err != nil, task.volumeWait != .dataLost else { return false }
        if service.spec.options.placementSticky, let home = store.nodes[service.slotNodes[task.slot ?? 0] ?? ""] {
            return home.spec.availability == "drain"
        }
        let group = VolumeGroup(of: store.trackedVolumes(of: service, slot: task.slot ?? 0), in: store)
        let services: [Service] = group.activeMembers.map(\.service) + [service]
        return !store.nodes.sorted.contains { node in
            node.spec.availability == "active" && services.allSatisfy { node.satisfies($0.spec.taskTemplate.placement) }
        }
    }

    static func spec(_ kind: Kind) -> ServiceSpec {
        var spec = ServiceSpec(name: kind.name, labels: [:])
        spec[option: "volume.on-loss"] = kind == .startEmpty ? "start-empty" : "wait"
        if kind == .sticky { spec[option: "placement.sticky"] = "true" }
        spec.taskTemplate.containerSpec = ContainerSpec(
            image: SimulatedApplication(version: "v", behavior: .good).image)
        spec.taskTemplate.containerSpec?.mounts = kind.volumes.enumerated().map { Mount(source: $1, target: "/\($0)") }
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", delay: 500_000_000)
        guard kind != .job else {
            spec.mode.replicatedJob = ReplicatedJobMode(maxConcurrent: 1, totalCompletions: 2)
            return spec
        }
        spec.mode.replicated = ReplicatedMode(replicas: [.perSlot, .replicas, .together].contains(kind) ? 2 : 1)
        if kind == .replicas {
            let server = VolumeOptions(driverConfig: Driver(name: "local", options: ["type": "nfs"]))
            spec.taskTemplate.containerSpec?.mounts?[2].volumeOptions = server
            spec.taskTemplate.containerSpec?.mounts?[3].target = "/tmp"
            spec[option: "volume.per-node"] = "true"
        }
        spec.updateConfig = UpdateConfig(
            parallelism: 1, failureAction: "continue", monitor: 500_000_000,
            order: kind == .startFirst ? "start-first" : "stop-first")
        spec.rollbackConfig = spec.updateConfig
        return spec
    }

    static func addTarget(in world: inout World, through manager: Int) throws(Violation) {
        let payload = BackupTarget(address: "rest:https://backups.example/swarm", password: "secret")
        guard world.checker.truth.resource(ofKind: BackupTarget.kind, named: target) == nil,
            let spec = try? CustomResourceSpec(name: target, payload)
        else { return }
        try world.ask(manager, .other, .resource(.create(spec)))
    }

    /// Gives up only the data of nodes that have left for good.
    static func giveUpRemovedNodes(in world: inout World, through leader: Int) throws(Violation) {
        let store: ObjectStore = world.checker.truth
        for volume in store.volumes.all {
            guard let node = volume.node, !store.nodes.contains(node),
                let request = try? LeaderCommand.volume(.startEmpty(volume: volume.name, node: nil)).request()
            else { continue }
            try world.ask(leader, .other, request)
        }
    }

    /// Nothing may be written at rest.
    static func endSchedule(of service: Service, in world: inout World, through leader: Int) throws(Violation) {
        guard service.spec.options.backupSchedule != nil || service.spec.options.backupVerify != nil else { return }
        var spec: ServiceSpec = service.spec
        spec[option: "backup.schedule"] = nil
        spec[option: "backup.verify"] = nil
        try world.ask(leader, .other, .updateService(id: service.id, version: service.version.index, spec, .init()))
    }
}
