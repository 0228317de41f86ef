import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A database with a primary and a fenced service, under outages that outlast a lease, on clocks that drift.
struct FailoverWorkload: Workload {
    static let name: String = "failover"
    static let database: String = "database"
    private static let fenced: String = "fenced"

    /// Nil once every node routes to the member that has the lock.
    private var wrongRoute: String? = "the routes have not been checked"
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
            world.failover.depose(claimingUntil: end)
        case 6...15 where world.now > outageEnd:
            let running: [SwarmTask] = world.checker.truth.tasks(ofService: service.id).filter(\.isServing)
            guard !running.isEmpty, let node = world.index(of: world.pick(running).nodeID ?? "") else { break }
            outageEnd = Self.startOutage(of: node, in: &world)
        default: break
        }
    }

    func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) throws(Violation) {
        for service in after.services.sorted where owns(service) {
            for line in FeatureWorkload.changes(of: service, before, after) { world.note(line) }
            guard after.tasks(ofService: service.id).count(where: { $0.assignedRole == .primary }) > 1 else { continue }
            throw Violation(text: "\(service.spec.name) has two primaries")
        }
    }

    /// No plan stops the primary on a node that answers, while it has other members to hand over to.
    func checkPlan(from before: ObjectStore, to after: ObjectStore, at time: Timestamp, in world: World)
        throws(Violation)
    {
        let tasks: [SwarmTask] = before.tasks(ofService: before.services.named(Self.database)?.id ?? "")
        for task in tasks where task.role == .primary && task.status.claimsPrimary {
            guard before.nodes[task.nodeID ?? ""]?.status.state == "ready",
                after.tasks[task.id]?.desiredState != .running, tasks.contains(where: { $0.role == .replica })
            else { continue }
            throw Violation(text: "the primary \(task.containerName) is stopped without a hand-over")
        }
    }

    mutating func windDown(in world: inout World, through leader: Int) {
        let primary: SwarmTask? = world.checker.truth.tasks[world.failover.primary ?? ""]
        let wanted: [IPv4Address] = primary?.networksAttachments?.first?.addresses?.map(\.address) ?? []
        wrongRoute = nil
        for node in world.nodes where node.isUp && !node.hasLeft {
            guard let backends = SimulatedFailover.backends(on: node.index, in: world), backends != wanted else {
                continue
            }
            wrongRoute = "\(node.id) routes to \(backends), and the primary is \(wanted)"
        }
    }

    func unsettled(_ store: ObjectStore) -> String? { wrongRoute }

    /// A partition, or a daemon that is paused or dead while its containers run. Returns its end.
    private static func startOutage(of node: Int, in world: inout World) -> Int64 {
        let length: Int64 = world.milliseconds(4000...16000)
        world.note("node-\(node) has an outage of \(length / 1_000_000) ms")
        world.trouble(Array(world.nodes.indices), until: world.now + length)
        switch world.below(4) {
        case 0: world.nodes[node].pausedUntil = world.now + length
        case 1:
            world.crash(node)
            world.schedule(.restart(node: node), after: length)
        default:
            let links: [Network.Link] = world.nodes.indices.filter { $0 != node }.flatMap {
                [Network.Link(from: node, to: $0), Network.Link(from: $0, to: node)]
            }
            world.network.cut(Set(links), as: "outage \(world.now)")
            world.schedule(.heal("outage \(world.now)"), after: length)
        }
        return world.now + length
    }

    private static func spec(_ name: String, _ world: inout World) -> ServiceSpec {
        var spec = ServiceSpec(name: name, labels: [:])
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
