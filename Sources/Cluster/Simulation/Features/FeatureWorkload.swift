import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Services that are drawn from the option table, and get any verb at any moment.
struct FeatureWorkload: Workload {
    private var services: [DrawnService] = []

    func owns(_ service: Service) -> Bool { DrawnService.isDrawn(service.spec.name) }
    func replacesRestCheck(of service: Service) -> Bool { owns(service) }

    mutating func act(in world: inout World, through manager: Int) throws(Violation) {
        if services.isEmpty { services = DrawnService.names.map { DrawnService($0, &world) } }
        try VolumeWorkload.addTarget(in: &world, through: manager)
        for drawn in services where world.nodes[manager].isUp {
            if let service = world.checker.truth.services.named(drawn.name) {
                guard world.chance(500) else { continue }
                let verb: FeatureVerb = Self.nextVerb(for: service, &world)
                try apply(verb, to: service, drawn, in: &world, through: manager)
            } else {
                let spec: ServiceSpec = drawn.first(&world)
                try world.ask(manager, .other, .createService(spec, registryAuth: nil))
            }
        }
        changeReadiness(in: &world)
    }

    func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) {
        for service in after.services.sorted where owns(service) {
            world.coverage.observe(service, in: after)
            for line in Self.changes(of: service, before, after) { world.note(line) }
        }
    }

    func checkPlan(from before: ObjectStore, to after: ObjectStore, at time: Timestamp, in world: World)
        throws(Violation)
    {
        for service in after.services.sorted where owns(service) {
            try ProtectionCheck.checkKept(from: before.services[service.id]?.spec ?? service.spec, to: service.spec)
            try SlotCheck.check(service, in: after)
            try ServingCheck(service: service, before: before, after: after, time: time).check(world.nodes)
        }
    }

    /// Acts as a user who does only what a rollout's status asks for.
    func windDown(in world: inout World, through leader: Int) throws(Violation) {
        changeReadiness(in: &world)
        if let removal = FeatureVerb.quotaRemoval(in: world.checker.truth) { try world.ask(leader, .other, removal) }
        for drawn in services {
            guard let service = world.checker.truth.services.named(drawn.name) else { continue }
            try VolumeWorkload.endSchedule(of: service, in: &world, through: leader)
            guard RolloutCheck.awaitsUser(service) else { continue }
            let awaitsPromotion: Bool = service.updateStatus?.awaitsPromotion == true
            let verb: FeatureVerb = service.runLog != nil ? .remove : awaitsPromotion ? .promote : .release
            try apply(verb, to: service, drawn, in: &world, through: leader)
        }
    }

    func unsettled(_ store: ObjectStore) -> String? {
        store.services.sorted.filter(owns).compactMap { RolloutCheck.unsettled($0, in: store) }.first
    }

    private static func nextVerb(for service: Service, _ world: inout World) -> FeatureVerb {
        // A job's tasks are short, so an even draw would seldom disturb one.
        let isRunningJob: Bool =
            service.spec.isJob
            && world.checker.truth.tasks(ofService: service.id).contains { $0.status.state == .running }
        if isRunningJob, world.chance(500) { return world.pick([.drain, .drain, .quarantine]) }
        return world.pick(FeatureVerb.allCases + [.scale, .release])
    }

    private func apply(
        _ verb: FeatureVerb, to service: Service, _ drawn: DrawnService, in world: inout World, through manager: Int
    ) throws(Violation) {
        guard let request = try? verb.request(for: service, drawn, &world) else { return }
        world.note("\(service.spec.name): \(verb)")
        try ProtectionCheck.check(request, in: world)
        try world.ask(manager, .other, request)
    }

    private func changeReadiness(in world: inout World) {
        for node in world.nodes {
            for (id, container) in node.containers.sorted(by: { $0.key < $1.key })
            where container.info.state == .running && container.application != nil {
                guard world.isCalm ? !container.isReady : world.chance(container.isReady ? 40 : 80) else { continue }
                world.nodes[node.index].containers[id]?.isReady.toggle()
                world.schedule(.probe(node: node.index, container: id), after: 1_000_000)
            }
        }
    }

    /// For the transcript.
    static func changes(of service: Service, _ before: ObjectStore, _ after: ObjectStore) -> [String] {
        var lines: [String] = []
        if before.services[service.id]?.version != service.version {
            let spec: ServiceSpec = service.spec
            let options: [String] = (spec.options.labels ?? [:]).map {
                "\($0.dropFirst(ServiceOptionTable.prefix.count))=\($1)"
            }
            lines.append(
                "\(spec.name) is \(spec.replicas) of \(spec.taskTemplate.containerSpec?.image ?? ""), "
                    + "\(spec.update.order ?? "job") by \(spec.update.parallelism) or \(spec.update.action) "
                    + "(\(service.updateStatus?.message ?? "")) \(options.sorted().joined(separator: " "))")
        }
        for task in after.tasks(ofService: service.id) where before.tasks[task.id]?.version != task.version {
            lines.append(
                "\(task.displayName).\(task.id.prefix(5))@\(task.nodeID ?? "-") "
                    + "\(task.spec.containerSpec?.image ?? "") "
                    + "\(task.status.state.name)->\(task.desiredState.name) \(task.status.err ?? "")"
                    + (task.isCanary == true ? " canary" : "") + (task.quarantine == nil ? "" : " quarantined")
                    + (task.evictionDeadline == nil ? "" : " evicted") + (task.volumeWait.map { " \($0)" } ?? ""))
        }
        return lines
    }
}
