import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Services that are drawn from the whole option table, and get any verb, a sidecar or an outage at any moment.
struct FeatureWorkload: Workload {
    static let name: String = "features"

    private let sidecars: SidecarWorkload = SidecarWorkload()
    private var services: [DrawnService] = []
    /// How many of a thousand chances a verb takes. Members need quiet seconds to become ready and take turns.
    private var pace: Int = 0
    private var outageEnd: Int64 = 0

    func owns(_ service: Service) -> Bool { DrawnService.isDrawn(service.spec.name) || sidecars.owns(service) }
    func replacesRestCheck(of service: Service) -> Bool { owns(service) }

    mutating func act(in world: inout World, through manager: Int) throws(Violation) {
        guard try Self.prepare(&world, through: manager) else { return }
        if services.isEmpty {
            services = DrawnService.all(in: &world)
            pace = world.pick([150, 300, 600])
        }
        for node in world.nodes.indices { try world.writeToVolumes(on: node) }
        for drawn in services where world.nodes[manager].isUp {
            if let service = world.checker.truth.services.named(drawn.name) {
                disturb(service, in: &world)
                guard world.chance(pace) else { continue }
                let verb: FeatureVerb = Self.nextVerb(for: service, &world)
                try apply(verb, to: service, drawn, in: &world, through: manager)
            } else {
                let spec: ServiceSpec = drawn.first(&world)
                try world.ask(manager, .other, .createService(spec, registryAuth: nil))
            }
        }
        if world.chance(pace) { try sidecars.act(in: &world, through: manager) }
        changeReadiness(in: &world)
    }

    /// Creates what the options refer to, and returns whether it is there.
    static func prepare(_ world: inout World, through manager: Int) throws(Violation) -> Bool {
        try VolumeWorkload.addTarget(in: &world, through: manager)
        guard world.checker.truth.secrets.named(SharingWorkload.secret) == nil else { return true }
        try world.ask(manager, .other, SharingWorkload.secretCreation)
        return false
    }

    func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) throws(Violation) {
        world.coverage.observe(after)
        for service in drawnServices(in: after) {
            for line in Self.changes(of: service, before, after) { world.note(line) }
            try SimulatedFailover.checkRoles(of: service, in: after)
        }
        try sidecars.observe(before, after, in: &world)
    }

    func checkPlan(from before: ObjectStore, to after: ObjectStore, at time: Timestamp, in world: World)
        throws(Violation)
    {
        // A one-off command has whatever lists its service has.
        for service in drawnServices(in: after) where !service.spec.isOneOff {
            try ProtectionCheck.checkKept(from: before.services[service.id]?.spec ?? service.spec, to: service.spec)
            try SlotCheck.check(service, in: after)
            try ReleaseCheck.check(service, from: before, to: after)
        }
        try sidecars.checkPlan(from: before, to: after, at: time, in: world)
    }

    /// Acts as a user who does only what a rollout's status asks for.
    func windDown(in world: inout World, through leader: Int) throws(Violation) {
        changeReadiness(in: &world)
        if let removal = FeatureVerb.quotaRemoval(in: world.checker.truth) { try world.ask(leader, .other, removal) }
        for guest in world.checker.truth.services.sorted where GuestWriter.isGuest(guest) {
            guard !GuestWriter.isAwaited(guest, in: world.checker.truth) else { continue }
            try world.ask(leader, .other, .removeService(id: guest.id))
        }
        try VolumeWorkload.giveUpRemovedNodes(in: &world, through: leader)
        for drawn in services {
            guard let service = world.checker.truth.services.named(drawn.name) else { continue }
            try VolumeWorkload.endSchedule(of: service, in: &world, through: leader)
            guard RolloutCheck.awaitsUser(service) else { continue }
            if service.updateStatus?.awaitsReleaseRetry == true, service.quarantine == nil {
                try world.ask(leader, .other, Self.start(withoutCommand: service))
                continue
            }
            let awaitsPromotion: Bool = service.updateStatus?.awaitsPromotion == true
            let verb: FeatureVerb = service.runLog != nil ? .remove : awaitsPromotion ? .promote : .release
            try apply(verb, to: service, drawn, in: &world, through: leader)
        }
    }

    func unsettled(_ store: ObjectStore) -> String? {
        if let guest = store.services.sorted.first(where: GuestWriter.isGuest) { return "\(guest.spec.name) is left" }
        return drawnServices(in: store).compactMap { RolloutCheck.unsettled($0, in: store) }.first
            ?? sidecars.unsettled(store)
    }

    /// A placement rule may leave the command no node, so another attempt need not succeed.
    private static func start(withoutCommand service: Service) -> ControlRequest {
        var spec: ServiceSpec = service.spec
        spec.skipReleaseCommand()
        return .updateService(id: service.id, version: service.version.index, spec, ServiceUpdateOptions())
    }

    private func drawnServices(in store: ObjectStore) -> [Service] {
        store.services.sorted.filter { DrawnService.isDrawn($0.spec.name) && !$0.spec.isSidecar }
    }

    private mutating func disturb(_ service: Service, in world: inout World) {
        if world.chance(20) {
            let end: Int64 = world.now + world.milliseconds(0...4000)
            world.failover.depose(in: service.id, claimingUntil: end)
        }
        guard world.now > outageEnd else {
            if world.chance(15) { Outage.skip(world.pick([.seconds(900), .seconds(25 * 3600)]), in: &world) }
            return
        }
        guard world.chance(30) else { return }
        let lost: [Int] = Outage.victims(among: world.checker.truth.tasks(ofService: service.id), in: &world)
        guard !lost.isEmpty else { return }
        let outage: Outage = world.pick([.crash, .partition, .powerCut])
        outageEnd = outage.start(on: lost, for: world.milliseconds(3000...30_000), in: &world)
    }

    private static func nextVerb(for service: Service, _ world: inout World) -> FeatureVerb {
        // A job's tasks are short, so an even draw would seldom disturb one.
        let isRunningJob: Bool =
            service.spec.isJob
            && world.checker.truth.tasks(ofService: service.id).contains { $0.status.state == .running }
        if isRunningJob, world.chance(500) { return world.pick([.drain, .drain, .quarantine]) }
        // Few of these services can be rebalanced, so the first that can is.
        if !world.coverage.verbs.contains(.rebalance),
            let request = try? LeaderCommand.place(service: service.id, PlacementRequest()).request(),
            case .success = world.dryRun(request)
        {
            return .rebalance
        }
        return world.pick(FeatureVerb.allCases + [.scale, .release, .drain, .run, .operateOnVolume, .operateOnVolume])
    }

    private func apply(
        _ verb: FeatureVerb, to service: Service, _ drawn: DrawnService, in world: inout World, through manager: Int
    ) throws(Violation) {
        guard let request = try? verb.request(for: service, drawn, &world) else { return }
        world.note("\(service.spec.name): \(verb)")
        try ProtectionCheck.check(request, in: world)
        if !world.coverage.verbs.contains(verb), case .success = world.dryRun(request) {
            world.coverage.verbs.insert(verb)
        }
        try world.ask(manager, .other, request)
    }

    private func changeReadiness(in world: inout World) {
        for node in world.nodes {
            for (id, container) in node.containers.sorted(by: { $0.key < $1.key })
            where container.info.state == .running && container.application != nil {
                guard world.isCalm ? !container.isReady : world.chance(container.isReady ? pace / 15 : 150) else {
                    continue
                }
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
                    + (task.evictionDeadline == nil ? "" : " evicted") + (task.volumeWait.map { " \($0)" } ?? "")
                    + (task.assignedRole.map { " \($0)" } ?? "") + (task.isHandingOver == true ? " hands over" : ""))
        }
        return lines
    }
}
