import Dispatching
import Execution
import LoadBalancer
import Overlay
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The guards of leases, and databases whose members elect a primary. A deposed primary is slow to learn of it.
struct SimulatedFailover {
    enum Happening {
        case leaseEnds(container: String)
        case probe(ObjectID, boot: Int)
    }

    /// Marks a service that has its primary probe in every version.
    static let databaseLabel: String = "simulated.database"

    /// By service: the task that has the database's lock.
    private(set) var primaries: [ObjectID: ObjectID] = [:]
    /// By task: until when it still claims the role.
    private var staleClaims: [ObjectID: Int64] = [:]
    /// False while no replica is fit to take a free lock.
    var holdsElections: Bool = true
    private(set) var kills: Int = 0
    private(set) var handOvers: Int = 0

    mutating func depose(in service: ObjectID, claimingUntil end: Int64) {
        if let former = primaries.removeValue(forKey: service) { staleClaims[former] = end }
    }

    static func perform(_ happening: Happening, on node: Int, in world: inout World) throws(Violation) {
        switch happening {
        case .leaseEnds(let id):
            guard let container = world.nodes[node].containers[id], container.info.state == .running,
                container.leaseEnd ?? .max <= world.now
            else { return }
            world.note("the guard kills \(container.info.name)")
            world.failover.kills += 1
            world.endContainer(id, on: node, code: 137)
        case .probe(let id, let boot): if world.nodes[node].boot == boot { try probe(id, on: node, in: &world) }
        }
    }

    // MARK: Fencing

    static func extendLease(of id: String, to end: Instant, on node: Int, in world: inout World) {
        guard end != Lease.never else {
            if world.nodes[node].containers[id]?.leaseEnd ?? .max > world.now {
                world.nodes[node].containers[id]?.leaseEnd = nil
            }
            return
        }
        var rest: Int64 = (end - world.clocks(of: node).0).wholeNanoseconds * 1000 / (1000 + world.nodes[node].drift)
        if world.plan.worldMutations.contains(.killsLate) { rest += 6_000_000_000 }
        let time: Int64 = world.now + rest
        world.nodes[node].containers[id]?.leaseEnd = time
        world.schedule(.failover(.leaseEnds(container: id), node: node), after: rest)
    }

    /// A fenced slot never runs twice, also across the removal of its service.
    static func checkStart(of id: String, on node: Int, in world: World) throws(Violation) {
        guard let new = world.nodes[node].containers[id], let task = new.assigned, task.options.fenceAfter != nil
        else { return }
        guard new.leaseEnd != nil else { throw Violation(text: "\(new.info.name) starts without a lease") }
        for old in world.nodes.flatMap(\.containers.values)
        where old.info.state == .running && old.task != task.id && old.assigned?.displayName == task.displayName {
            // A task from before the option has no lease.
            guard old.assigned?.options.fenceAfter != nil else { continue }
            throw Violation(text: "the fenced slot runs twice: \(old.info.name) and \(new.info.name)")
        }
    }

    // MARK: The database

    /// Returns false for a readiness probe.
    static func follow(_ change: ProbeChange, on node: Int, in world: inout World) -> Bool {
        switch change {
        case .remove(let id): return world.nodes[node].roleProbes.removeValue(forKey: id) != nil
        case .set(let id, let target, _):
            guard target.settings.purpose != .readiness else { return false }
            if world.nodes[node].roleProbes.updateValue((target, nil), forKey: id) == nil {
                world.schedule(.failover(.probe(id, boot: world.nodes[node].boot), node: node), after: 20_000_000)
            }
            return true
        }
    }

    static func checkRoles(of service: Service, in store: ObjectStore) throws(Violation) {
        guard store.tasks(ofService: service.id).count(where: { $0.assignedRole == .primary }) > 1 else { return }
        throw Violation(text: "\(service.spec.name) has two primaries")
    }

    /// No node balances across two members, whatever it has heard.
    static func checkRoutes(of node: Int, in world: World) throws(Violation) {
        for service in databases(in: world) {
            guard let backends = backends(of: service, on: node, in: world), backends.count > 1 else { continue }
            throw Violation(text: "node-\(node) sends the traffic of \(service.spec.name) to \(backends)")
        }
    }

    /// Nil once every node routes to the member that has the lock.
    static func wrongRoute(in world: World) -> String? {
        for service in databases(in: world) {
            let primary: SwarmTask? = world.checker.truth.tasks[world.failover.primaries[service.id] ?? ""]
            let front: NetworkAttachment? = primary?.networksAttachments?.first { $0.network.id == "front" }
            let wanted: [IPv4Address] = primary?.isServing == true ? front?.addresses?.map(\.address) ?? [] : []
            for node in world.nodes where node.isUp && !node.hasLeft {
                guard let backends = backends(of: service, on: node.index, in: world), backends != wanted else {
                    continue
                }
                return "\(node.id) routes \(service.spec.name) to \(backends), and the primary is \(wanted)"
            }
        }
        return nil
    }

    private static func databases(in world: World) -> [Service] {
        world.failover.primaries.keys.sorted().compactMap { world.checker.truth.services[$0] }
            .filter { $0.spec.labels?[databaseLabel] != nil }
    }

    /// Nil if the node has no balancer for the database.
    private static func backends(of service: Service, on node: Int, in world: World) -> [IPv4Address]? {
        world.nodes[node].networking.networks["front"]?.services[id: service.id]?.backends
    }

    private static func probe(_ id: ObjectID, on node: Int, in world: inout World) throws(Violation) {
        guard let (target, hasPassed) = world.nodes[node].roleProbes[id] else { return }
        let task: ObjectID = target.settings.purpose.task(ofProbe: id)
        world.schedule(
            .failover(.probe(id, boot: world.nodes[node].boot), node: node),
            after: target.settings.interval.wholeNanoseconds)
        let members: [ObjectID] = world.nodes.filter { !$0.hasLeft }.flatMap(\.containers.values)
            .filter { $0.info.state == .running && $0.assigned?.serviceID == target.serviceID }.map(\.task).sorted()
        guard world.nodes[node].pausedUntil < world.now, members.contains(task) else { return }
        let service: ObjectID = world.nodes[node].containers.values.first { $0.task == task }?.assigned?.serviceID ?? ""
        if target.settings.purpose == .handOver {
            let works: Bool =
                members.count > 1 && world.failover.primaries[service] == task && (world.isCalm || world.chance(600))
            if works {
                world.failover.primaries[service] = world.pick(members.filter { $0 != task })
                world.failover.handOvers += 1
            }
            return try world.step(node, .agent(.task(task, .handOverEnded(failure: works ? nil : "no candidate"))))
        }
        if world.failover.holdsElections, !members.contains(world.failover.primaries[service] ?? "") {
            world.failover.primaries[service] = task
        }
        let passes: Bool =
            world.failover.primaries[service] == task
            || !world.isCalm && world.failover.staleClaims[task] ?? 0 > world.now
        guard passes != hasPassed else { return }
        world.nodes[node].roleProbes[id]?.hasPassed = passes
        try world.step(node, .agent(.task(task, .primaryProbed(failure: passes ? nil : "replica"))))
    }
}
