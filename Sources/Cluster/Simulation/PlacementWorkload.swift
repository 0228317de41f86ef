import Scheduling
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Rebalanced, sticky and bin-packed services and services with affinities, while nodes fail, drain and return.
struct PlacementWorkload: Workload {
    /// The options of each service.
    static let services: [String: [String: String]] = [
        "even-a": ["rebalance": "true"], "even-b": ["rebalance": "true"], "sticky": ["placement.sticky": "true"],
        "beside": ["placement.with": "sticky"], "packed": ["placement.strategy": "binpack"],
        "apart": ["placement.avoid": "apart,rival", "rebalance": "true"], "rival": [:],
    ]

    private var check = PlacementRuleCheck()
    /// The leader's clock at the latest look.
    private var time: Timestamp = .zero

    func owns(_ service: Service) -> Bool { Self.services[service.spec.name] != nil }
    /// Their tasks may rightly wait for ever.
    func replacesRestCheck(of service: Service) -> Bool { ["apart", "rival"].contains(service.spec.name) }

    mutating func act(in world: inout World, through manager: Int) throws(Violation) {
        let store: ObjectStore = world.checker.truth
        let names: [String] = Self.services.keys.sorted()
        let missing: [String] = names.filter { store.services.named($0) == nil }
        let name: String = missing.isEmpty ? names[world.below(names.count)] : missing[world.below(missing.count)]
        guard let service = store.services.named(name) else {
            return try world.ask(manager, .other, .createService(Self.spec(name, &world), registryAuth: nil))
        }
        switch world.below(4) {
        case 0:
            let spec: ServiceSpec = Self.spec(name, &world)
            try world.ask(
                manager, .other, .updateService(id: service.id, version: service.version.index, spec, .init()))
        case 1: try submit(PlacementRequest(), for: service, in: &world, through: manager)
        default: break
        }
    }

    mutating func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) throws(Violation) {
        try check.observe(before, after)
    }

    mutating func windDown(in world: inout World, through leader: Int) throws(Violation) {
        let store: ObjectStore = world.checker.truth
        time = world.clocks(of: leader).1
        // The retry of a failed move may be further off than the end of the run.
        for service in store.services.sorted where service.placementState?.moveFailures != nil {
            try submit(PlacementRequest(), for: service, in: &world, through: leader)
        }
        guard let sticky = store.services.named("sticky") else {
            return try world.ask(leader, .other, .createService(Self.spec("sticky", &world), registryAuth: nil))
        }
        for (slot, node) in sticky.slotNodes.sorted(by: { $0.key < $1.key }) where !store.nodes.contains(node) {
            check.release(slot, from: node)
            try submit(PlacementRequest(slot: slot), for: sticky, in: &world, through: leader)
        }
    }

    func unsettled(_ store: ObjectStore) -> String? {
        for service in store.services.sorted where owns(service) {
            if let text = PlacementRuleCheck.unsettled(service, in: store, at: time) { return text }
        }
        return nil
    }

    private func submit(
        _ request: PlacementRequest, for service: Service, in world: inout World, through manager: Int
    ) throws(Violation) {
        guard let command = try? LeaderCommand.place(service: service.id, request).request() else {
            throw Violation(text: "the request for \(service.spec.name) is invalid")
        }
        try world.ask(manager, .other, command)
    }

    private static func spec(_ name: String, _ world: inout World) -> ServiceSpec {
        var spec = ServiceSpec(name: name, labels: [:])
        for (key, value) in services[name] ?? [:] { spec.labels?[ServiceOptionTable.prefix + key] = value }
        spec.labels?[ServiceOptionTable.prefix + "reschedule.after"] = [nil, "1s", "20s"][world.below(3)]
        let replicas: Int = name.hasPrefix("even") ? 2 + world.below(6) : 1 + world.below(2)
        spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: UInt64(replicas)))
        spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox:\(world.below(2))")
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", delay: 500_000_000)
        if name == "even-a" { spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "front")] }
        if ["packed", "beside", "rival"].contains(name) {
            spec.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: name, target: "/data")]
        }
        spec.updateConfig = UpdateConfig(
            parallelism: UInt64(world.below(3)), failureAction: "continue", monitor: 500_000_000)
        return spec
    }
}
