import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Draws the specs of one service. Its mode and storage stay the same for a whole run, also if it is created again.
struct DrawnService {
    static let stack: String = "mix"
    static let names: [String] = ["a", "b", "c"]

    enum Kind: CaseIterable {
        case plain, global, job, external
        /// A primary and its replicas, the members of a quorum, and a fenced task whose backup is restored.
        case database, quorum, restored
    }

    private enum Storage: CaseIterable {
        case none, shared, single, singleOnServer, singleBind, perSlot, perSlotOnServer, perNode
    }

    private let base: ServiceSpec
    private let kind: Kind
    let maximumReplicas: Int
    var name: String { base.name }

    static func isDrawn(_ name: String) -> Bool { name.hasPrefix(stack + "_") }

    /// The rare kinds take turns, so that a few seeds cover them.
    static func all(in world: inout World) -> [DrawnService] {
        let last: [Kind] = [.global, .job, .external, .plain, .job]
        let kinds: [Kind] = [
            world.pick([.database, .database, .restored, .plain]), world.pick([.quorum, .plain, .plain]),
            last[Int(world.seed % 5)],
        ]
        return zip(names, kinds).map { DrawnService($0, $1, &world) }
    }

    init(_ shortName: String, _ kind: Kind, _ world: inout World) {
        var spec = ServiceSpec(name: "\(Self.stack)_\(shortName)", labels: [StackLabel.namespace: Self.stack])
        var storage: Storage = world.chance(300) ? .none : world.pick(Storage.allCases)
        switch kind {
        case .plain: break
        case .global: (spec.mode.global, storage) = (GlobalMode(), world.pick([.none, .perNode]))
        case .job: (spec.mode.replicatedJob, storage) = (ReplicatedJobMode(), world.pick([.none, .shared, .single]))
        case .external: (spec[option: "external.addresses"], storage) = ("192.0.2.1", .none)
        case .database:
            storage = .perSlot
            spec.labels?[SimulatedFailover.databaseLabel] = ""
            spec[option: "primary.http"] = "80/primary"
            spec[option: "primary.hand-over"] = "switch"
        case .quorum:
            storage = world.pick([.perSlot, .perSlot, .none])
            spec[option: "disruption.max"] = "1"
        case .restored:
            storage = world.pick([.single, .perSlot])
            spec[option: "fence.after"] = "8s"
            spec[option: "volume.on-loss"] = "restore"
            spec[option: "volume.max-age"] = "1h"
        }
        self.kind = kind
        let isSingle: Bool = [.single, .singleOnServer, .singleBind].contains(storage)
        maximumReplicas = spec.isExternal ? 0 : isSingle ? 1 : 4
        spec.taskTemplate.containerSpec = ContainerSpec()
        spec.taskTemplate.containerSpec?.mounts = Self.mount(storage, shortName).map { [$0] }
        spec.taskTemplate.containerSpec?.secrets = world.checker.truth.secrets.named(SharingWorkload.secret).map {
            [SharingWorkload.reference(to: $0.id)]
        }
        spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "front")]
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", delay: 500_000_000)
        if storage == .perNode, !spec.isGlobal { spec[option: "placement.avoid"] = shortName }
        if !spec.isJob {
            let overlaps: Bool = [.none, .shared].contains(storage)
            let startsFirst: Bool = kind != .restored && world.chance(overlaps ? 500 : 150)
            if startsFirst, !overlaps { spec[option: "volume.single-writer"] = "true" }
            spec.updateConfig = UpdateConfig(
                parallelism: kind == .database ? 1 : world.pick([0, 1, 1, 2]),
                failureAction: world.pick(["pause", "continue", "rollback"]),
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
            let count: Int = [.database, .quorum].contains(kind) ? 3 : 1 + world.below(3)
            spec.mode.replicated = ReplicatedMode(replicas: UInt64(min(count, maximumReplicas)))
        }
        for feature in OptionGenerator.ownFeatures where world.chance(chance(of: feature)) {
            for _ in 0...(OptionGenerator.features[feature]?.count ?? 0) / 3 {
                let next: ServiceSpec = adding(feature, to: spec, &world)
                if case .success = world.dryRun(.createService(next, registryAuth: nil)) { spec = next }
            }
        }
        return spec
    }

    /// Whether the leader takes any service with both features.
    static func canHave(_ features: [String], in world: inout World) -> Bool {
        let own: [String] = features.filter(OptionGenerator.ownFeatures.contains)
        let needed: [String] = features.filter { !FeatureCoverage.ofTasks.contains($0) }
        return (0..<20).flatMap { _ in Kind.allCases }.contains { kind in
            guard kind != .external || needed == features else { return false }
            let drawn: DrawnService = DrawnService("a", kind, &world)
            var spec: ServiceSpec = drawn.newVersion(of: drawn.base, behaving: .good, &world)
            if !spec.isJob, !spec.isGlobal {
                spec.mode.replicated = ReplicatedMode(replicas: UInt64(min(1, drawn.maximumReplicas)))
            }
            for feature in own { spec = drawn.adding(feature, to: spec, &world) }
            guard case .success = world.dryRun(.createService(spec, registryAuth: nil)) else { return false }
            return FeatureCoverage.features(of: spec).isSuperset(of: needed)
        }
    }

    /// Another image, with the probes and the pre-stop command that only this image understands.
    func newVersion(
        of old: ServiceSpec, behaving behavior: SimulatedApplication.Behavior, _ world: inout World
    ) -> ServiceSpec {
        var spec: ServiceSpec = old
        let application = SimulatedApplication(version: "v\(world.steps)", behavior: behavior)
        spec.taskTemplate.containerSpec?.image = application.image
        // A few such tasks fill the nodes, so that priorities matter.
        let memory: Int64? = world.seed.isMultiple(of: 7) ? world.pick([nil, 3 << 30, 5 << 30]) : nil
        spec.taskTemplate.resources = ResourceRequirements(
            limits: memory == nil && world.chance(600) ? .init(memoryBytes: world.pick([32 << 20, 64 << 20])) : nil,
            reservations: world.chance(700) ? Resources(nanoCPUs: 100_000_000, memoryBytes: memory) : nil)
        for key in ["ready.http", "ready.cmd", "drain.pre-stop"] where spec[option: key] != nil {
            draw(key, in: &spec, &world)
        }
        return spec
    }

    func adding(_ feature: String, to old: ServiceSpec, _ world: inout World) -> ServiceSpec {
        var spec: ServiceSpec = old
        let key: String = world.pick(OptionGenerator.features[feature] ?? [])
        for need in [key] + (OptionGenerator.all[key]?.needs ?? []) {
            let parts: [String] = need.split(separator: "=").map(String.init)
            if parts.count == 1 { draw(need, in: &spec, &world) } else { spec[option: parts[0]] = parts[1] }
        }
        if key.hasPrefix("backup."), spec.options.hasPrimaryProbe { draw("backup.command", in: &spec, &world) }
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
        let tracked: String = VolumeWorkload.volumePrefix + own
        let server = VolumeOptions(driverConfig: Driver(name: "local", options: ["type": "nfs"]))
        return switch storage {
        case .none: nil
        case .shared: Mount(source: "shared", target: "/data")
        case .single: Mount(source: tracked, target: "/data")
        case .perNode: Mount(source: own, target: "/data")
        case .singleOnServer: Mount(source: own, target: "/data", volumeOptions: server)
        case .singleBind: Mount(type: "bind", source: "/srv/" + own, target: "/data")
        case .perSlot: Mount(source: tracked + "-{{.Task.Slot}}", target: "/data")
        case .perSlotOnServer: Mount(source: own + "-{{.Task.Slot}}", target: "/data", volumeOptions: server)
        }
    }
}
