import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A user of the ``HomeWorkload``, who never accepts a loss of data.
struct HomeClient {
    enum Verb: CaseIterable {
        case deploy, deployFaulty, startFirst, constrain, rollBack, scale, remove, rename, remount, drain, kill, move
    }

    /// Docker's client sends the whole spec of its file, and says nothing about data. `swarmctl` edits the stored spec.
    let isDocker: Bool
    let manager: Int

    func perform(_ verb: Verb, on service: Service, _ kind: HomeKind, in world: inout World) throws(Violation) {
        let store: ObjectStore = world.checker.truth
        let places: [ObjectID] = store.tasks(ofService: service.id).filter(\.isServing).compactMap(\.nodeID)
        let place: ObjectID? = places.isEmpty ? nil : world.pick(places)
        var spec: ServiceSpec = isDocker ? fileSpec(of: service, kind) : service.spec
        var options = ServiceUpdateOptions()
        switch verb {
        case .deploy, .deployFaulty, .startFirst:
            let behavior: SimulatedApplication.Behavior =
                verb == .deployFaulty ? world.pick([.missing, .crashing]) : .good
            spec.taskTemplate.containerSpec?.image =
                SimulatedApplication(kind.program, version: "v\(world.steps)", behavior: behavior).image
            if verb == .startFirst { spec.updateConfig?.order = "start-first" }
        case .constrain:
            // No data follows a task that a constraint takes from its folder or from its node's own copy.
            guard let place, !kind.hasFolder, ![.global, .spread].contains(kind),
                kind.names.compactMap(store.services.named).count == 1
            else { return }
            spec.taskTemplate.placement = Placement(constraints: ["node.hostname!=\(place)"])
        case .rollBack: options.rollback = true
        case .scale: spec.mode.replicated?.replicas = UInt64(world.pick(Array(kind.replicaCounts)))
        case .remove: return try send(.removeService(id: service.id), in: &world)
        case .rename: return try rename(service, kind, in: &world)
        case .remount: return try checkRefusal(toRemount: service, kind, in: world)
        case .drain:
            let drained: Node? = store.nodes.sorted.first { $0.spec.availability != "active" }
            guard var node = drained ?? place.flatMap({ store.nodes[$0] }) else { return }
            node.spec.availability = drained == nil ? "drain" : "active"
            return try send(.updateNode(id: node.id, version: node.version.index, node.spec), in: &world)
        case .kill: return world.endContainers(named: service.spec.name + ".", chance: 600, failures: 1000)
        case .move:
            guard !isDocker, let volume = store.trackedVolumes(of: service, slot: 1).first,
                let request = try? LeaderCommand.volume(.move(volume: volume, to: world.pick(world.nodes).id)).request()
            else { return }
            return try send(request, in: &world)
        }
        try send(.updateService(id: service.id, version: service.version.index, spec, options), in: &world)
    }

    /// The manager judges a request before the leader gets it.
    func send(_ request: ControlRequest, in world: inout World) throws(Violation) {
        if let refusal = refusal(of: request, in: world.checker.truth) { return world.note("refused: \(refusal)") }
        try world.ask(manager, .other, request)
    }

    private func refusal(of request: ControlRequest, in store: ObjectStore) -> String? {
        DataGate(request, consent: isDocker ? nil : .refuse, as: .daemon, in: store).refusal(given: VolumeContents())
    }

    /// The file has the image and the replicas that run.
    private func fileSpec(of service: Service, _ kind: HomeKind) -> ServiceSpec {
        var spec: ServiceSpec = kind.spec
        spec.name = service.spec.name
        spec.mode = service.spec.mode
        spec.taskTemplate.containerSpec?.image = service.spec.taskTemplate.containerSpec?.image
        return spec
    }

    /// With `--prune`, Docker's client removes the old service first. Without it, both stay.
    private func rename(_ service: Service, _ kind: HomeKind, in world: inout World) throws(Violation) {
        guard kind.mayBeRenamed, let name = kind.names.first(where: { $0 != service.spec.name }) else { return }
        var spec: ServiceSpec = fileSpec(of: service, kind)
        spec.name = name
        var requests: [ControlRequest] = [.createService(spec, registryAuth: nil)]
        if world.chance(600) { requests.insert(.removeService(id: service.id), at: isDocker ? 0 : 1) }
        for request in requests { try send(request, in: &world) }
    }

    /// A new volume in place of a database that has data needs consent with either client.
    private func checkRefusal(toRemount service: Service, _ kind: HomeKind, in world: World) throws(Violation) {
        let store: ObjectStore = world.checker.truth
        guard kind.program == .postgres, let path = kind.program.dataPath,
            store.tasks(ofService: service.id).contains(where: { task in
                task.isServing && task.status.mounts?.contains { $0.files != nil } == true
            })
        else { return }
        var spec: ServiceSpec = isDocker ? fileSpec(of: service, kind) : service.spec
        spec.taskTemplate.containerSpec?.mounts = [Mount(source: "new", target: path)]
        let request: ControlRequest = .updateService(id: service.id, version: service.version.index, spec, .init())
        guard refusal(of: request, in: store) == nil else { return }
        throw Violation(text: "\(service.spec.name) may be put on an empty volume without consent")
    }
}
