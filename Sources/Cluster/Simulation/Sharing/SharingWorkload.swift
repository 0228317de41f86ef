import Admission
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Three stacks whose services and jobs ask for more memory than the nodes have, with priorities and egress lists.
/// Some are global.
struct SharingWorkload: Workload {
    private static let stacks: [String] = ["red", "green", "blue"]
    static let secret: String = "password"

    private(set) var check: QueueCheck = QueueCheck()

    static var secretCreation: ControlRequest { .createSecret(SecretSpec(name: secret, data: "eA==")) }

    static func reference(to id: ObjectID) -> SecretReference {
        SecretReference(secretID: id, secretName: secret, file: ReferencedFile(name: secret))
    }

    static func owns(_ service: Service) -> Bool {
        !service.spec.isSidecar && stacks.contains(service.spec.labels?[StackLabel.namespace] ?? "")
    }
    func owns(_ service: Service) -> Bool { Self.owns(service) }
    func replacesRestCheck(of service: Service) -> Bool { owns(service) }

    mutating func act(in world: inout World, through manager: Int) throws(Violation) {
        let (store, stack): (ObjectStore, String) = (world.checker.truth, world.pick(Self.stacks))
        world.endContainers(named: stack + "_job", chance: 400, failures: 100)
        guard let secret = store.secrets.named(Self.secret) else {
            return try world.ask(manager, .other, Self.secretCreation)
        }
        let kind: String = world.pick(["web", "web", "job", "job", "job", "agent"])
        let spec: ServiceSpec = Self.spec(kind, of: stack, secret: secret.id, &world)
        guard let service = store.services.named(spec.name) else {
            return try world.ask(manager, .other, .createService(spec, registryAuth: nil))
        }
        switch world.below(12) {
        case 0, 1:
            try world.ask(
                manager, .other, .updateService(id: service.id, version: service.version.index, spec, .init()))
        case 2: try world.ask(manager, .other, .removeService(id: service.id))
        case 3:
            var policy: StackPolicy = StackPolicy()
            (policy.weight, policy.allowTo) = (world.pick([1, 3]), world.pick([nil, "10.0.0.0/8,internet"]))
            policy.allowFrom = world.pick([nil, "./*"])
            policy.maxPriority = world.pick([nil, nil, -5])
            guard let new = try? CustomResourceSpec(name: stack, policy) else { throw Violation(text: "bad policy") }
            let old: CustomResource? = store.resource(ofKind: StackPolicy.kind, named: stack)
            let change: ResourceRequest = old.map { .remove(kind: StackPolicy.kind, id: $0.id) } ?? .create(new)
            try world.ask(manager, .other, .resource(change))
        default: break
        }
    }

    mutating func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) throws(Violation) {
        for service in after.services.sorted where owns(service) {
            for line in FeatureWorkload.changes(of: service, before, after) { world.note(line) }
            try SlotCheck.check(service, in: after)
        }
        try check.observe(before, after)
    }

    func checkPlan(from before: ObjectStore, to after: ObjectStore, at time: Timestamp, in world: World)
        throws(Violation)
    {
        try QueueCheck.checkPlan(from: before, to: after)
    }

    /// An update that waits for room would never come to rest.
    func windDown(in world: inout World, through leader: Int) throws(Violation) {
        for stack in Self.stacks { world.endContainers(named: stack + "_job", chance: 1000, failures: 0) }
        for service in world.checker.truth.services.sorted where owns(service) {
            guard service.updateStatus?.isInProgress == true || service.canary != nil else { continue }
            try world.ask(leader, .other, .removeService(id: service.id))
        }
    }

    func unsettled(_ store: ObjectStore) -> String? {
        for var service in store.services.sorted where owns(service) {
            if service.updateStatus?.isInProgress == true { return "\(service.spec.name) is being updated" }
            PolicySet(store).imposeRules(on: &service)
            for task in store.tasks(ofService: service.id) where !task.status.state.isTerminal {
                if let text = QueueCheck.unsettled(task, in: store) { return text }
                let isCurrent: Bool =
                    task.imposedRules == service.imposedRules && task.options.allowTo == service.spec.options.allowTo
                if !isCurrent { return "\(task.containerName) has outdated network rules" }
            }
        }
        return nil
    }

    private static func spec(_ kind: String, of stack: String, secret id: ObjectID, _ world: inout World) -> ServiceSpec
    {
        var spec: ServiceSpec = ServiceSpec(name: "\(stack)_\(kind)", labels: [StackLabel.namespace: stack])
        var keys: [String] = ["placement.priority", "allow.to", "container.secret-env", "placement.strategy"]
        if kind == "web" { keys += ["drain.min", "reschedule.after"] + (world.chance(300) ? ["canary.steps"] : []) }
        for key in keys where world.chance(600) {
            spec[option: key] = world.pick(OptionGenerator.all[key]?.values ?? [])
        }
        if kind == "web" {
            spec.mode.replicated = ReplicatedMode(replicas: world.pick([1, 2, 4]))
            spec.updateConfig = UpdateConfig(monitor: 500_000_000, order: world.pick(["stop-first", "start-first"]))
        } else if kind == "agent" {
            spec.mode.global = GlobalMode()
        } else if world.chance(200) {
            spec.mode.globalJob = GlobalMode()
        } else {
            spec.mode.replicatedJob = ReplicatedJobMode(maxConcurrent: 4, totalCompletions: world.pick([6, 12]))
        }
        if spec.isGlobal { spec[option: "placement.strategy"] = nil }
        spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox:\(world.below(2))")
        spec.taskTemplate.containerSpec?.secrets = [reference(to: id)]
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", delay: 500_000_000)
        spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "front")]
        let sizes: [Int64] = kind == "agent" ? [2 << 30] : [2 << 30, 4 << 30, 4 << 30, 8 << 30]
        spec.taskTemplate.resources = ResourceRequirements(reservations: Resources(memoryBytes: world.pick(sizes)))
        return spec
    }
}
