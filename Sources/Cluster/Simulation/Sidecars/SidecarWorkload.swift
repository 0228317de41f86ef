import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Adds, updates, breaks and removes sidecars of the services that the clients and the other workloads have.
struct SidecarWorkload: Workload {
    private static let options: [String] = [
        "sidecar.order", "ready.tcp", "health.tcp", "drain.min", "drain.timeout", "restart.max-delay",
        "container.identity",
    ]

    func owns(_ service: Service) -> Bool { service.spec.isSidecar }
    func replacesRestCheck(of service: Service) -> Bool { owns(service) }

    func act(in world: inout World, through manager: Int) throws(Violation) {
        let store: ObjectStore = world.checker.truth
        let partners: [Service] = store.services.sorted.filter { !owns($0) }
        guard !partners.isEmpty else { return }
        let spec: ServiceSpec = Self.spec(beside: world.pick(partners).spec, &world)
        guard let old = store.services.named(spec.name) else {
            return try world.ask(manager, .other, .createService(spec, registryAuth: nil))
        }
        var options: ServiceUpdateOptions = ServiceUpdateOptions()
        options.rollback = world.chance(200)
        switch world.below(12) {
        case 0...3:
            try world.ask(manager, .other, .updateService(id: old.id, version: old.version.index, spec, options))
        case 4: try world.ask(manager, .other, .removeService(id: old.id))
        case 5: world.endContainers(named: spec.name, chance: 500, failures: 1000)
        default: break
        }
    }

    func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) throws(Violation) {
        for service in after.services.sorted where owns(service) {
            for line in FeatureWorkload.changes(of: service, before, after) { world.note(line) }
        }
        for task in after.tasks.sorted where task.sidecars != nil && task.status.state.isTerminal {
            guard task.status.state != .orphaned, let node = world.index(of: task.nodeID ?? "") else { continue }
            try SidecarOrderCheck(node: world.nodes[node]).checkEnd(of: task)
        }
    }

    func checkPlan(from before: ObjectStore, to after: ObjectStore, at time: Timestamp, in world: World)
        throws(Violation)
    {
        var taken: Set<[ObjectID?]> = []
        for task in after.tasks.sorted where task.desiredState == .running && !task.status.state.isTerminal {
            guard let partner = task.partnerID.flatMap({ after.tasks[$0] }) else { continue }
            guard task.nodeID == partner.nodeID, taken.insert([partner.id, task.serviceID]).inserted else {
                throw Violation(text: "\(task.containerName) is not the one sidecar beside \(partner.containerName)")
            }
        }
    }

    func windDown(in world: inout World, through leader: Int) {}

    func unsettled(_ store: ObjectStore) -> String? {
        for service in store.services.sorted where owns(service) {
            if service.updateStatus?.isInProgress == true { return "\(service.spec.name) is being updated" }
            let partners: [SwarmTask] = store.tasks(ofService: store.partner(of: service.spec)?.id ?? "").filter {
                $0.takesSidecars && !$0.isStandby && !service.spec.isStoppedSidecar
            }
            let own: [SwarmTask] = store.tasks(ofService: service.id).filter(\.isServing)
            let isIndependent: Bool = service.spec.options.sidecarIndependent
            guard own.compactMap(\.partnerID).sorted() == partners.map(\.id),
                partners.allSatisfy({ $0.status.isReady && $0.needsSidecar(service.id) != isIndependent })
            else { return "\(service.spec.name) serves beside \(own.count) of \(partners.map(\.containerName))" }
            if service.updateStatus?.isPaused != true, own.contains(where: { !$0.runsVersion(of: service.spec) }) {
                return "\(service.spec.name) has an outdated task"
            }
        }
        return nil
    }

    private static func spec(beside partner: ServiceSpec, _ world: inout World) -> ServiceSpec {
        var spec = ServiceSpec(name: world.pick(["proxy-", "proxy-", "shipper-"]) + partner.name, labels: [:])
        spec.labels?[StackLabel.namespace] = partner.labels?[StackLabel.namespace]
        (spec[option: "sidecar.of"], spec[option: "update.deadline"]) = (partner.name, "15s")
        for key in options where world.chance(600) {
            spec[option: key] = world.pick(OptionGenerator.all[key]?.values ?? [])
        }
        if spec.options.sidecarOrder == .after, world.chance(400) {
            spec[option: "sidecar.independent"] = "true"
            if world.chance(200) { spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: 0)) }
        }
        let behavior: SimulatedApplication.Behavior = world.chance(850) ? .good : world.pick([.missing, .crashing])
        let image: String = SimulatedApplication(version: "v\(world.steps)", behavior: behavior).image
        spec.taskTemplate.containerSpec = ContainerSpec(image: image)
        if spec.name.hasPrefix("shipper-"), partner.mode.replicated != nil {
            let name: String = "\(VolumeWorkload.volumePrefix)\(spec.name)-{{.Task.Slot}}"
            spec.taskTemplate.containerSpec?.mounts = [Mount(source: name, target: "/spool")]
        }
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", delay: 500_000_000)
        spec.taskTemplate.resources = ResourceRequirements(
            limits: .init(memoryBytes: 16 << 20), reservations: world.chance(500) ? Resources(nanoCPUs: 1_000_000) : nil
        )
        spec.updateConfig = UpdateConfig(
            parallelism: world.pick([0, 1, 1]), failureAction: world.pick(["pause", "continue", "rollback"]),
            monitor: 500_000_000)
        return spec
    }
}
