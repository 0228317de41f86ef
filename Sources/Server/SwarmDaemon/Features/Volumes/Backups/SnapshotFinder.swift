import APITypes
import HostSystem
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization
import VolumeEngines

/// Finds a volume's snapshots on a manager. It needs no record, so it works in a new swarm too.
struct SnapshotFinder: Sendable {
    struct Found: Sendable, Equatable {
        var target: String
        var snapshot: ResticSnapshot
        var warnings: [String] = []
    }

    struct Query: Codable, Sendable {
        var volume: String
        var targetName: String
        var target: BackupTarget
        /// A node of release 0.5 lists other volumes' dumps only if this is true.
        var withDumps = true
        /// The list counts against this caller's share.
        var caller: Principal
    }

    static let call = NodeCall<AnyManager, Query, [ResticSnapshot]>(
        "nodes.backups.list", isSlow: true, request: .json(maximumBytes: 1 << 20), response: .json)
    /// Of a node's response. The oldest are left out.
    private static let maximumSnapshots: Int = 2000
    /// Each restic takes about 100 MB to derive its key, and any viewer may ask for a list.
    private static let limits = PoolLimits(
        "lists of a target's snapshots", places: 5, share: 2, reserved: 1, queue: 256, wait: .seconds(300),
        hold: .seconds(1800))
    /// By target, so that one that does not respond holds up no other.
    private static let pools = Mutex<[String: AsyncPool]>([:])

    private let api: NodeAPI

    init(_ api: NodeAPI) { self.api = api }

    /// The snapshot that the request names, or else the latest. Those that the caller may not read do not exist.
    func find(_ volume: String, _ request: VolumeRequest, _ scope: VolumeScope) async throws(SwarmError) -> Found {
        let name: String = try Self.targetName(request.target, for: volume, in: scope.store)
        let all: [ResticSnapshot] = scope.snapshots.readable(try await snapshotsAndDumps(of: volume, at: name, scope))
        let choice = SnapshotChoice(
            scope.store.snapshots(for: volume, among: all),
            of: "volume \(volume) at backup target \(name)" + scope.snapshots.limitation)
        if let id = request.snapshot, id != "latest" {
            guard request.swarm == nil else {
                throw SwarmError(.invalidArgument, "a snapshot's ID says which swarm made it: leave out --swarm")
            }
            return Found(target: name, snapshot: try choice.snapshot(beginningWith: id))
        }
        let (own, warnings) = try choice.snapshots(ofSwarm: request.swarm, in: scope.store.cluster)
        let latest: ResticSnapshot = ServiceDumps.latest(for: volume, among: own) ?? own[own.count - 1]
        var found = Found(target: name, snapshot: latest, warnings: warnings)
        if let warning = SnapshotOrder.warning(aboutLatest: latest, at: api.now()) { found.warnings.append(warning) }
        if let other = latest.volume, other != volume {
            found.warnings.append("using the service's newest dump, which is saved under volume \(other)")
        }
        // A dump's tags may not say whether its service was replicated, and a removed service cannot say it either.
        let isDeployed: Bool = scope.store.services.named(latest.series?.service ?? "") != nil
        if let warning = ServiceDumps.newerDump(than: latest, among: isDeployed ? own : all) {
            found.warnings.append(warning)
        }
        return found
    }

    /// All that the caller may see at a target, oldest first.
    func everything(at name: String, _ scope: VolumeScope) async throws(SwarmError) -> [ResticSnapshot] {
        let repository: ResticRepository = try repository(name, in: scope.store)
        return scope.snapshots.readable(
            try await Self.pool(of: name).run(for: scope.principal.poolOwner) { () throws(SwarmError) in
                try await repository.snapshots(tagged: [[ResticSnapshot.ownTag]])
            })
    }

    func repository(_ name: String, in store: ObjectStore) throws(SwarmError) -> ResticRepository {
        try api.node.context.repository(
            name, store.backupTargetResource(named: name).spec.payload(as: BackupTarget.self))
    }

    /// The target that was asked for, or else the services', the last one used, or the only one.
    static func targetName(_ asked: String?, for volume: String, in store: ObjectStore) throws(SwarmError) -> String {
        if let asked, !asked.isEmpty { return try store.backupTargetResource(named: asked).spec.name }
        let used: [CustomResource] = targets(usedBy: volume, in: store)
            .compactMap { store.resource(ofKind: BackupTarget.kind, named: $0) }
        let all: [String] = store.resources(ofKind: BackupTarget.kind).map(\.spec.name).sorted()
        if let name = used.first?.spec.name ?? (all.count == 1 ? all.first : nil) { return name }
        throw SwarmError(
            .invalidArgument,
            all.isEmpty
                ? "the swarm has no backup target. Add one with 'swarmctl volume target add'"
                : "choose the backup target with --target: \(all.joined(separator: ", "))")
    }

    /// The volume's complete snapshots and all volumes' dumps, oldest first.
    ///
    /// The volume's node is asked for a directory, which this manager may not have, and if restic is missing here. It
    /// gets the secrets only of a target that the volume uses.
    func snapshotsAndDumps(of volume: String, at name: String, _ scope: VolumeScope) async throws(SwarmError)
        -> [ResticSnapshot]
    {
        let store: ObjectStore = scope.store
        let target = try store.backupTargetResource(named: name).spec.payload(as: BackupTarget.self)
        let query = Query(volume: volume, targetName: name, target: target, caller: scope.principal)
        if target.isDirectory || ResticRepository.installedProgram == nil, let node = store.volumes[volume]?.node,
            store.nodes[node] != nil, !store.isNodeDown(node),
            Self.targets(usedBy: volume, in: store).contains(where: { $0.lowercased() == name.lowercased() }),
            case .success(let found) = await api.node.nodeCalls.call(Self.call, on: node, query, timeout: .seconds(20))
        {
            return found
        }
        return try await Self.list(query, api.node.context, limit: .max)
    }

    static func list(
        _ query: Query, _ context: NodeContext, limit: Int = maximumSnapshots
    ) async throws(SwarmError) -> [ResticSnapshot] {
        let repository: ResticRepository = try context.repository(query.targetName, query.target)
        let owner: PoolOwner = query.caller.poolOwner
        return try await pool(of: query.targetName).run(for: owner) { () throws(SwarmError) in
            let all: [ResticSnapshot] = try await repository.snapshots(
                tagged: [ResticSnapshot.tags(volume: query.volume), ResticSnapshot.dumpTags])
            let own: [ResticSnapshot] = all.filter { $0.volume == query.volume }.suffix(limit)
            let others: [ResticSnapshot] = all.filter { $0.volume != query.volume }.suffix(limit)
            return SnapshotOrder.sorted(own + others)
        }
    }

    private static func pool(of target: String) -> AsyncPool {
        pools.withLock { pools in
            let pool: AsyncPool = pools[target] ?? AsyncPool(limits)
            pools[target] = pool
            return pool
        }
    }

    private static func targets(usedBy volume: String, in store: ObjectStore) -> [String] {
        let record: TrackedVolume? = store.volumes[volume]
        let results: [BackupResult] = [record?.lastGoodBackup].compactMap(\.self) + (record?.backups ?? []).reversed()
        return store.volumes.users(of: volume).compactMap { store.services[$0.service]?.spec.options.backupTarget }
            + results.map(\.target)
    }
}

extension ObjectStore {
    func dumps(among all: [ResticSnapshot]) -> ServiceDumps {
        let names: Set<String> = Set(all.compactMap(\.series?.service))
        return ServiceDumps(all, known: names.filter { services.named($0)?.spec.options.hasPrimaryProbe == true })
    }

    /// The volume's own, and the dumps of the other members if it belongs to a replicated database.
    func snapshots(for volume: String, among all: [ResticSnapshot]) -> [ResticSnapshot] {
        let writers: [String] = volumes.users(of: volume).filter { $0.mount.isWritable && $0.mount.isPerSlot }
            .compactMap { services[$0.service]?.spec.name }
        return dumps(among: all).snapshots(for: volume, writers: Set(writers), among: all)
    }

    /// A warning, if the snapshot is the one that has failed its volume's last verification.
    func doubt(about snapshot: ResticSnapshot) -> String? {
        guard let record = volumes[snapshot.volume ?? ""], let failed = record.failedVerification,
            snapshot.id.hasPrefix(failed.snapshot)
        else { return nil }
        let good: String? = record.lastVerification?.snapshot
        return "snapshot \(failed.snapshot) of volume \(record.name) has failed its verification"
            + (good.map { $0 == failed.snapshot ? "" : "; the last one that passed is \($0)" } ?? "")
    }
}
