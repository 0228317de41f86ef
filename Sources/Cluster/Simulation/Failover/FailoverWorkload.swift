import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A database with a primary and a fenced service, under outages that outlast a lease, on clocks that drift.
struct FailoverWorkload: Workload {
    static let name: String = "failover"
    private static let database: String = "database"
    private static let fenced: String = "fenced"

    /// Outages that overlap would mostly leave no quorum, and so no successor.
    private var outageEnd: Int64 = 0

    func owns(_ service: Service) -> Bool { [Self.database, Self.fenced].contains(service.spec.name) }
    func replacesRestCheck(of service: Service) -> Bool { false }

    mutating func act(in world: inout World, through manager: Int) throws(Violation) {
        let name: String = world.pick([Self.database, Self.fenced])
        guard let service = world.checker.truth.services.named(name) else {
            return try world.ask(manager, .other, .createService(Self.spec(name, &world), registryAuth: nil))
        }
        switch world.below(30) {
        case 0, 1, 2:
            let spec: ServiceSpec = Self.spec(name, &world)
            try world.ask(
                manager, .other, .updateService(id: service.id, version: service.version.index, spec, .init()))
        case 3 where name == Self.fenced: try world.ask(manager, .other, .removeService(id: service.id))
        case 4, 5:
            let end: Int64 = world.now + world.milliseconds(0...6000)
            world.failover.depose(in: service.id, claimingUntil: end)
        case 6...15 where world.now > outageEnd:
            let running: [SwarmTask] = world.checker.truth.tasks(ofService: service.id).filter(\.isServing)
            guard !running.isEmpty, let node = world.index(of: world.pick(running).nodeID ?? "") else { break }
            let outage: Outage = world.pick([.pause, .crash, .partition, .partition])
            outageEnd = outage.start(on: [node], for: world.milliseconds(4000...16000), in: &world)
        default: break
        }
    }

    func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) throws(Violation) {
        for service in after.services.sorted where owns(service) {
            for line in FeatureWorkload.changes(of: service, before, after) { world.note(line) }
            try SimulatedFailover.checkRoles(of: service, in: after)
        }
    }

    func windDown(in world: inout World, through leader: Int) {}
    func unsettled(_ store: ObjectStore) -> String? { nil }

    private static func spec(_ name: String, _ world: inout World) -> ServiceSpec {
        var spec = ServiceSpec(name: name, labels: name == database ? [SimulatedFailover.databaseLabel: ""] : [:])
        var keys: [String] =
            name == database ? [world.pick(["primary.http", "primary.cmd"]), "primary.hand-over"] : []
        if name == fenced || world.seed.isMultiple(of: 3) { keys.append("fence.after") }
        keys += ["reschedule.after", "drain.min", "placement.strategy"].filter { _ in world.chance(200) }
        for key in keys { spec[option: key] = world.pick(OptionGenerator.all[key]?.values ?? []) }
        spec.mode.replicated = ReplicatedMode(replicas: world.pick(name == database ? [2, 3, 3] : [1, 2, 3]))
        spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox:\(world.below(3))")
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", delay: 500_000_000)
        spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "front")]
        spec.updateConfig = UpdateConfig(parallelism: 1, failureAction: "continue", monitor: 500_000_000)
        return spec
    }
}
