import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Services without any option, with every kind of mount, whose users have `swarmctl` or Docker's client.
struct HomeWorkload: Workload {
    static let name: String = "homes"
    static let stack: String = "home"
    static let prefix: String = stack + "_"

    private var kinds: [HomeKind] = []

    static func owns(_ service: Service) -> Bool { service.spec.name.hasPrefix(prefix) }
    func owns(_ service: Service) -> Bool { Self.owns(service) }
    func replacesRestCheck(of service: Service) -> Bool { owns(service) }

    mutating func act(in world: inout World, through manager: Int) throws(Violation) {
        if kinds.isEmpty {
            kinds = HomeKind.allCases.filter { _ in world.chance(350) }
            if world.nodes.count >= 3, world.chance(500) { world.volumes.drainedAtRest = world.pick(world.nodes).id }
        }
        for node in world.nodes.indices { try world.writeToVolumes(on: node) }
        for kind in kinds {
            let client = HomeClient(isDocker: world.chance(500), manager: manager)
            let services: [Service] = kind.names.compactMap(world.checker.truth.services.named)
            guard !services.isEmpty else {
                try client.send(.createService(kind.spec, registryAuth: nil), in: &world)
                continue
            }
            guard world.chance(900 / kinds.count) else { continue }
            let verb: HomeClient.Verb = world.pick(HomeClient.Verb.allCases + [.deploy, .scale, .drain, .drain])
            world.note("\(kind): \(verb) with \(client.isDocker ? "docker" : "swarmctl")")
            try client.perform(verb, on: world.pick(services), kind, in: &world)
        }
    }

    func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) throws(Violation) {
        for service in after.services.sorted where owns(service) {
            for line in FeatureWorkload.changes(of: service, before, after) { world.note(line) }
        }
    }

    func checkPlan(from before: ObjectStore, to after: ObjectStore, at time: Timestamp, in world: World)
        throws(Violation)
    {
        for service in after.services.sorted where owns(service) { try SlotCheck.check(service, in: after) }
    }

    /// It completes renames, and gives up only the data of nodes that have left for good.
    func windDown(in world: inout World, through leader: Int) throws(Violation) {
        let store: ObjectStore = world.checker.truth
        for kind in kinds {
            let services: [Service] = kind.names.compactMap(store.services.named)
            if services.count > 1 { try world.ask(leader, .other, .removeService(id: services[0].id)) }
            for service in services {
                guard let home = store.home(of: service, slot: 1), !store.nodes.contains(home.node),
                    let request = try? LeaderCommand.place(service: service.id, PlacementRequest(slot: 1)).request()
                else { continue }
                try world.ask(leader, .other, request)
            }
        }
        try VolumeWorkload.giveUpRemovedNodes(in: &world, through: leader)
        try VolumeWorkload.drainForRest(in: &world, through: leader)
    }

    func unsettled(_ store: ObjectStore) -> String? {
        if let name = store.volumes.slots.released.first { return "volume \(name) is released, and still recorded" }
        let active: Int = store.nodes.count { $0.spec.availability == "active" }
        for service in store.services.sorted {
            guard let kind = HomeKind(serviceNamed: service.spec.name) else { continue }
            let tasks: [SwarmTask] = store.tasks(ofService: service.id).filter { !$0.status.state.isTerminal }
            let placed: Int = tasks.count { $0.nodeID != nil }
            let open: SwarmTask? = tasks.first { task in
                guard let node = store.nodes[task.nodeID ?? ""] else {
                    let suitable: Int = store.nodes.count {
                        $0.spec.availability == "active" && $0.satisfies(task.spec.placement)
                    }
                    return task.status.err == nil || suitable > (kind == .spread ? placed : 0)
                }
                return task.status.state != .running || task.desiredState != .running
                    || node.spec.availability == "drain" && !kind.hasFolder
            }
            if let task = open {
                return "task \(task.containerName)@\(task.nodeID ?? "-") is \(task.status.state)->\(task.desiredState) "
                    + (task.status.err ?? "")
            }
            guard placed == tasks.count else { continue }
            if tasks.count != (kind == .global ? active : Int(service.spec.replicas)) {
                return "\(service.spec.name) has \(tasks.count) tasks"
            }
            if service.updateStatus?.isInProgress == true { return "\(service.spec.name) is being updated" }
        }
        return nil
    }
}
