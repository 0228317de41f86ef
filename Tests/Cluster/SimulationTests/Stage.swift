import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import Simulation

/// A quiet world for a scripted scene: one manager that runs no tasks, and four workers.
struct Stage {
    var world: World

    var store: ObjectStore { world.checker.truth }

    init(_ mutant: Mutant?) throws {
        var plan = WorldPlan()
        (plan.managers, plan.workers) = (1, 4)
        (plan.hasFaults, plan.hasClients) = (false, false)
        plan.workloads = [FeatureWorkload.name]
        plan.settleSeconds = 60
        mutant?.plant(in: &plan)
        world = World(seed: 7, plan: plan)
        world.begin()
        try wait(3)
        try VolumeWorkload.addTarget(in: &world, through: 0)
    }

    mutating func wait(_ seconds: Int64) throws { try world.advance(by: seconds * 1_000_000_000) }

    mutating func ask(_ request: ControlRequest) throws {
        _ = try world.dryRun(request).get()
        try world.ask(0, .other, request)
        try world.advance(by: 20_000_000)
    }

    mutating func ask(_ command: LeaderCommand) throws { try ask(try command.request()) }

    /// Its slots are part of its identity, so that a drain stops each task before its successor starts.
    mutating func create(
        _ name: String, replicas: UInt64, hasVolume: Bool = false, _ options: [String: String] = [:]
    ) throws {
        var spec = ServiceSpec(name: "mix_" + name, labels: [StackLabel.namespace: DrawnService.stack])
        for (key, value) in options { spec[option: key] = value }
        var container = ContainerSpec(image: "app:v1-good")
        container.env = ["SLOT={{.Task.Slot}}"]
        if hasVolume {
            container.mounts = [Mount(source: Self.volume(of: name, slot: "{{.Task.Slot}}"), target: "/data")]
        }
        spec.taskTemplate.containerSpec = container
        spec.updateConfig = UpdateConfig(parallelism: 1, monitor: 500_000_000)
        spec.mode.replicated = ReplicatedMode(replicas: replicas)
        if !spec.isSidecar {
            spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "front")]
            spec.taskTemplate.placement = Placement(constraints: ["node.role==worker"])
        }
        try ask(.createService(spec, registryAuth: nil))
        try wait(3)
    }

    static func volume(of name: String, slot: String = "1") -> String { "tracked-exclusive-\(name)-\(slot)" }

    func service(_ name: String) throws -> Service { try #require(store.services.named("mix_" + name)) }
    func tasks(_ name: String) throws -> [SwarmTask] {
        store.tasks(ofService: try service(name).id).filter(\.isServing)
    }
    func primary() throws -> SwarmTask { try #require(tasks("db").first { $0.role == .primary }) }

    mutating func update(_ name: String, _ change: (inout ServiceSpec) -> Void) throws {
        var service: Service = try service(name)
        change(&service.spec)
        try ask(.updateService(id: service.id, version: service.version.index, service.spec, ServiceUpdateOptions()))
    }

    mutating func drainNodes(of tasks: some Sequence<SwarmTask>) throws {
        for task in tasks {
            var node: Node = try #require(store.nodes[task.nodeID ?? ""])
            node.spec.availability = "drain"
            try ask(.updateNode(id: node.id, version: node.version.index, node.spec))
        }
    }

    mutating func start(_ outage: Outage, at tasks: some Sequence<SwarmTask>, seconds: Int64) {
        let nodes: [Int] = tasks.compactMap { world.index(of: $0.nodeID ?? "") }
        outage.start(on: nodes, for: seconds * 1_000_000_000, in: &world)
    }
}
