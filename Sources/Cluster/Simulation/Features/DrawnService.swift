import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Draws the specs of one service. Its mode and storage stay the same for a whole run, also if it is created again.
struct DrawnService {
    static let stack: String = "mix"
    static let names: [String] = ["a", "b", "c"]

    private enum Storage: CaseIterable {
        case none, shared, single, singleOnServer, singleBind, perSlot, perSlotOnServer, perNode
    }

    private let base: ServiceSpec
    let maximumReplicas: Int
    var name: String { base.name }

    static func isDrawn(_ name: String) -> Bool { name.hasPrefix(stack + "_") }

    init(_ shortName: String, _ world: inout World) {
        var spec = ServiceSpec(name: "\(Self.stack)_\(shortName)", labels: [StackLabel.namespace: Self.stack])
        var storage: Storage = world.chance(300) ? .none : world.pick(Storage.allCases)
        // The rare kinds take turns, so that a few seeds cover them.
        switch shortName == Self.names.last ? Int(world.seed % 5) : world.below(20) {
        case 0: (spec.mode.global, storage) = (GlobalMode(), world.pick([.none, .perNode]))
        case 1: (spec.mode.replicatedJob, storage) = (ReplicatedJobMode(), world.pick([.none, .shared]))
        case 2: (spec[option: "external.addresses"], storage) = ("192.0.2.1", .none)
        default: break
        }
        let isSingle: Bool = [.single, .singleOnServer, .singleBind].contains(storage)
        maximumReplicas = spec.isExternal ? 0 : isSingle ? 1 : 4
        spec.taskTemplate.containerSpec = ContainerSpec()
        spec.taskTemplate.containerSpec?.mounts = Self.mount(storage, shortName).map { [$0] }
        spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "front")]
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", delay: 500_000_000)
        if storage == .perNode, !spec.isGlobal { spec[option: "placement.avoid"] = shortName }
        if !spec.isJob {
            let startsFirst: Bool = [.none, .shared].contains(storage) && world.chance(500)
            spec.updateConfig = UpdateConfig(
                parallelism: world.pick([0, 1, 1, 2]), failureAction: world.pick(["pause", "continue", "rollback"]),
                monitor: 1_000_000_000, order: startsFirst ? "start-first" : "stop-first")
            spec.rollbackConfig = spec.updateConfig
            spec.rollbackConfig?.failureAction = "pause"
            if world.chance(500) { spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)]) }
        }
        spec[option: "update.deadline"] = world.pick(OptionGenerator.all["update.deadline"]?.values ?? [])
        base = spec
    }

    /// A spec with random features that the leader accepts together.
    func first(_ world: inout World) -> ServiceSpec {
        var spec: ServiceSpec = newVersion(of: base, behaving: .good, &world)
        if !spec.isJob, !spec.isGlobal {
            spec.mode.replicated = ReplicatedMode(replicas: UInt64(min(1 + world.below(3), maximumReplicas)))
        }
        for feature in OptionGenerator.features.keys.sorted() {
            guard world.chance(chance(of: feature)) else { continue }
            let next: ServiceSpec = adding(feature, to: spec, &world)
            if case .success = world.dryRun(.createService(next, registryAuth: nil)) { spec = next }
        }
        return spec
    }

    /// Another image, with the probes and the pre-stop command that only this image understands.
    func newVersion(
        of old: ServiceSpec, behaving behavior: SimulatedApplication.Behavior, _ world: inout World
    ) -> ServiceSpec {
        var spec: ServiceSpec = old
        let application = SimulatedApplication(version: "v\(world.steps)", behavior: behavior)
        spec.taskTemplate.containerSpec?.image = application.image
        spec.taskTemplate.resources = ResourceRequirements(
            limits: world.chance(600) ? .init(memoryBytes: world.pick([32 << 20, 64 << 20])) : nil,
            reservations: world.chance(700) ? Resources(nanoCPUs: 100_000_000) : nil)
        for key in ["ready.http", "ready.cmd", "drain.pre-stop"] where spec[option: key] != nil {
            draw(key, in: &spec, &world)
        }
        return spec
    }

    func adding(_ feature: String, to old: ServiceSpec, _ world: inout World) -> ServiceSpec {
        var spec: ServiceSpec = old
        let key: String = world.pick(OptionGenerator.features[feature] ?? [])
        for key in [key] + (OptionGenerator.all[key]?.needs ?? []) { draw(key, in: &spec, &world) }
        return spec
    }

    func removing(_ features: [String], from old: ServiceSpec) -> ServiceSpec {
        var spec: ServiceSpec = old
        for key in features.flatMap({ OptionGenerator.features[$0] ?? [] }) { spec[option: key] = base[option: key] }
        return spec
    }

    func draw(_ key: String, in spec: inout ServiceSpec, _ world: inout World) {
        guard base[option: key] == nil, let generator = OptionGenerator.all[key] else { return }
        let version: String = SimulatedApplication(image: spec.taskTemplate.containerSpec?.image ?? "")?.version ?? ""
        let other: String = world.pick(Self.names.filter { !name.hasSuffix($0) })
        // More replicas would be a request to share the volume.
        let value: String = key == "autoscale.max" && maximumReplicas == 1 ? "1" : world.pick(generator.values)
        spec[option: key] = value.replacing("VERSION", with: version).replacing("OTHER", with: other)
    }

    /// Of a thousand.
    private func chance(of feature: String) -> Int {
        // The leader refuses it for most kinds of storage.
        if feature == "backup" { return 800 }
        if base.isJob || base.isExternal { return feature == "cron" ? 850 : 500 }
        // Most tasks would otherwise wait for a partner or a rival.
        if ["placement.with", "placement.avoid"].contains(feature) { return 200 }
        return ["ready", "canary"].contains(feature) ? 600 : 350
    }

    private static func mount(_ storage: Storage, _ name: String) -> Mount? {
        let own: String = "\(WriterCheck.exclusiveMark)-\(name)"
        let server = VolumeOptions(driverConfig: Driver(name: "local", options: ["type": "nfs"]))
        return switch storage {
        case .none: nil
        case .shared: Mount(source: "shared", target: "/data")
        case .single, .perNode: Mount(source: own, target: "/data")
        case .singleOnServer: Mount(source: own, target: "/data", volumeOptions: server)
        case .singleBind: Mount(type: "bind", source: "/srv/" + own, target: "/data")
        case .perSlot: Mount(source: own + "-{{.Task.Slot}}", target: "/data")
        case .perSlotOnServer: Mount(source: own + "-{{.Task.Slot}}", target: "/data", volumeOptions: server)
        }
    }
}
