import Allocation
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import VolumeEngines

/// Two swarms with the same names share a repository. Their leaders are real, and the test keeps its own account of
/// which series each snapshot belongs to, and of how many each series has to keep.
@Suite struct RetentionPropertyTests {
    private static let mounts = ["db": ["rows", "socket"], "app": ["uploads", "socket"]]

    private struct Series: Hashable {
        var swarm, volume, service, target: String
        var isScheduled: Bool
    }

    private struct Swarm {
        let id: String
        var store = ObjectStore()
        var time = Timestamp(nanoseconds: 1 << 60)
        var generator: SeededGenerator

        init(_ id: String, seed: UInt64) throws {
            (self.id, generator) = (id, SeededGenerator(seed: seed))
            var node = Node(id: "n", spec: NodeSpec(role: "manager", availability: "active"))
            (node.status.state, node.description.featureLevel) = ("ready", .newest)
            commit([.create(.cluster(Cluster(id: id))), .create(.node(node))])
            for name in ["near", "far"] {
                try submit(
                    .resource(.create(CustomResourceSpec(name: name, BackupTarget(address: "/b", password: "p")))))
            }
            for name in ["rows", "socket", "uploads"] {
                try submit(LeaderCommand.volume(.track(volume: name, node: "n", stack: nil)).request())
            }
        }

        mutating func commit(_ actions: [StoreAction]) {
            _ = store.apply(Transaction(actions: actions, time: time), at: store.index + 1)
        }

        mutating func submit(_ request: ControlRequest, as role: Role = .admin) throws {
            var handler = RequestHandler(store: store, time: time, nodeID: "n")
            handler.principal = Principal(.daemon, role: role)
            commit(try handler.handle(request, using: &generator).actions)
        }

        mutating func plan() {
            commit(Planner.plan(store, at: time, facts: AllocationFacts(), seed: generator.next(), loads: [:]).actions)
        }

        /// How many snapshots the labels ask the series to keep.
        func asked(of series: Series) -> Int {
            guard let options = store.services.named(series.service)?.spec.options,
                options.backupTarget == series.target,
                series.isScheduled || options.backupSchedule == nil
            else { return .max }
            return options.backupKeep?.counts[.last] ?? .max
        }
    }

    private var repository: [ResticSnapshot] = []
    private var owners: [String: Series] = [:]
    private var pinned: Set<String> = []
    /// What each series kept at its last backup, and the number that an operator has agreed to since.
    private var kept: [Series: Int] = [:]
    private var agreed: [Series: Int] = [:]
    private var removals = 0

    @Test(arguments: 1...12 as ClosedRange<UInt64>)
    mutating func `a snapshot goes only by the confirmed rule of its own series`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        func pick<Value>(_ values: [Value]) -> Value { values[Int(generator.next() % UInt64(values.count))] }
        var swarms = [try Swarm("a", seed: seed + 100), try Swarm("b", seed: seed + 200)]
        repository = ["x", "y", "z"].map {
            ResticSnapshot(id: $0, time: .zero, host: "a", tags: ResticSnapshot.tags(volume: "rows"))
        }
        for _ in 0..<120 {
            var swarm = swarms.remove(at: pick([0, 1]))
            defer { swarms.append(swarm) }
            let (name, volume, before) = (pick(["db", "app"]), pick(["rows", "socket", "uploads"]), swarm)
            let own = kept.keys.filter { $0.swarm == swarm.id }
            switch pick([
                "deploy", "deploy", "deploy", "request", "request", "wait", "wait", "confirm", "pin", "remove",
            ]) {
            case "deploy":
                var spec = ServiceSpec(name: name, mode: ServiceMode(replicated: ReplicatedMode(replicas: 0)))
                spec.taskTemplate.containerSpec = ContainerSpec(image: "v")
                spec.taskTemplate.containerSpec?.mounts = Self.mounts[name]?.map {
                    Mount(type: "volume", source: $0, target: "/" + $0)
                }
                spec.labels = ["com.swarmd.backup.target": pick(["near", "near", "far"])]
                spec.labels?["com.swarmd.backup.schedule"] = pick([nil, "@every 1m", "@every 2m"])
                spec.labels?["com.swarmd.backup.keep"] = pick([nil, "1", "2", "4"])
                let (old, role) = (swarm.store.services.named(name), pick([Role.deployer, .operator]))
                try swarm.submit(
                    old.map { .updateService(id: $0.id, version: $0.version.index, spec, .init()) }
                        ?? .createService(spec, registryAuth: nil), as: role)
                if role == .operator {
                    agree(to: own.filter { swarm.asked(of: $0) != before.asked(of: $0) }, in: swarm)
                }
            case "request":
                let backup = VolumeCommand.backup(
                    volume: volume, target: pick(["near", "far"]), mode: nil, command: nil)
                try swarm.submit(LeaderCommand.volume(backup).request())
            case "confirm":
                try swarm.submit(LeaderCommand.volume(.confirmRetention(volume: volume)).request())
                agree(to: own.filter { $0.volume == volume }, in: swarm)
            case "pin":
                let id = pick(repository).id
                pinned.insert(id)
                repository.append(
                    ResticSnapshot(
                        id: "pin\(id)", time: .zero, host: swarm.id, tags: [ResticSnapshot.pinTag, "pins=" + id]))
            case "remove":
                if let old = swarm.store.services.named(name) { try swarm.submit(.removeService(id: old.id)) }
            default: swarm.time = swarm.time + .seconds(120)
            }
            swarm.plan()
            while let backup = swarm.store.volumes.activeOperations.first { try run(backup, in: &swarm) }
        }
        #expect(removals > 0)
    }

    private mutating func agree(to all: [Series], in swarm: Swarm) {
        for series in all where swarm.asked(of: series) < kept[series] ?? 0 { agreed[series] = swarm.asked(of: series) }
    }

    private mutating func run(_ backup: VolumeOperation, in swarm: inout Swarm) throws {
        let (settings, stored) = (try #require(backup.backup), try #require(backup.backup?.series))
        for item in backup.volumes {
            let series = Series(
                swarm: swarm.id, volume: item.name,
                service: swarm.store.services[settings.service ?? ""]?.spec.name ?? "",
                target: settings.target, isScheduled: !backup.isRequested)
            let (id, asked) = ("s\(owners.count)", swarm.asked(of: series))
            let tags = ResticSnapshot.tags(volume: item.name, operation: backup.id) + ResticSnapshot.tags(of: stored)
            repository.append(
                ResticSnapshot(id: id, time: Timestamp(nanoseconds: Int64(owners.count)), host: swarm.id, tags: tags))
            owners[id] = series
            let count = agreed.removeValue(forKey: series) == asked ? asked : max(kept[series] ?? 0, asked)
            kept[series] = count
            let expected = repository.map(\.id).filter { owners[$0] == series }.dropLast(count).filter {
                !pinned.contains($0)
            }
            let rule = item.keep.map { RetentionRule(volume: item.name, stored, host: swarm.id, keep: $0) }
            let removed = rule?.expired(among: repository, sparing: []).map(\.id) ?? []
            try #require(removed == expected, "\(series) keeps \(count)")
            repository.removeAll { removed.contains($0.id) }
            removals += removed.count
        }
        var (draft, ended) = (StoreDraft(swarm.store, maximumActions: .max), backup)
        ended.result = VolumeStepResult()
        draft.put(ended)
        swarm.commit(draft.actions)
        swarm.plan()
    }
}
