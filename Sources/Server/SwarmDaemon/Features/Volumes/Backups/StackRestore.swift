import APITypes
import DockerAPI
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import VolumeEngines

/// Restores all volumes of a stack from one moment. The stack need not be deployed.
struct StackRestore: Sendable {
    let api: NodeAPI
    let scope: VolumeScope
    let stack: String

    func run(_ body: VolumeRequest, isDryRun: Bool) async throws(SwarmError) -> StackRestoreResponse {
        let limit: Timestamp? = body.time.flatMap { ClientTime.parse($0, now: api.now()) }
        guard body.time == nil || limit != nil else {
            throw SwarmError(.invalidArgument, "--at takes a time such as 2027-01-31T03:00:00Z, or an age such as 12h")
        }
        guard scope.principal.covers(stack: stack) else { throw SwarmError(.notFound, "stack \(stack) not found") }
        let node: ObjectID? = try body.node.map(scope.node)
        var (saved, targets): ([ResticSnapshot], [String: String]) = ([], [:])
        let names: [String] = try targetNames(body.target)
        for name in names {
            let found: [ResticSnapshot] = try await SnapshotFinder(api).everything(at: name, scope).filter(belongs)
            for snapshot in found { targets[snapshot.id] = name }
            saved = SnapshotOrder.merged(saved, found, by: \.time)
        }
        let choice = SnapshotChoice(
            saved,
            of: "stack \(stack) at backup target \(names.joined(separator: ", "))" + scope.snapshots.limitation)
        let (own, warnings) = try choice.snapshots(ofSwarm: body.swarm, in: scope.store.cluster)
        let unused: Set<String> = Set(own.compactMap(\.volume)).filter {
            !services.isEmpty && scope.store.followers(ofVolume: $0).isEmpty
        }
        let used: [ResticSnapshot] = own.filter { !unused.contains($0.volume ?? "") }
        let dumps: ServiceDumps = scope.store.dumps(among: used)
        let early: [ResticSnapshot] = used.filter {
            dumps.service(of: $0) == nil || $0.time.inWholeSeconds <= limit ?? $0.time
        }
        let moment = try StackMoment(dumps.withoutFormerMembers(early), until: limit)
        var response = StackRestoreResponse()
        response.warnings =
            warnings + moment.warnings
            + gaps(besides: Set(own.compactMap(\.volume)), Set(early.compactMap(dumps.service)))
            + unused.sorted().map { "volume \($0) is not restored: no service follows it now" }
        response.warnings += moment.snapshots.compactMap(scope.store.doubt(about:))
        response.warnings += moment.snapshots.compactMap { SnapshotOrder.warning(aboutLatest: $0, at: api.now()) }
        let parts: [VolumeCommand.Part] = try await parts(of: moment.snapshots, at: targets, on: node)
        let caller: Principal = scope.principal
        var batch: ObjectID?
        if !isDryRun,
            case .operation(let id) = try await api.perform(.volume(.restoreAll(parts, stack: stack)), as: caller)
        {
            batch = id
        }
        for (index, snapshot) in moment.snapshots.enumerated() {
            var volume = VolumeResponse()
            (volume.snapshot, volume.snapshotTime) = (snapshot.id, snapshot.time)
            volume.operationID = batch.map { VolumeCommand.Part.id(at: index, in: $0) }
            response.volumes[snapshot.volume ?? ""] = volume
        }
        return response
    }

    private var services: [Service] {
        scope.store.services.sorted.filter { $0.spec.labels?[StackLabel.namespace] == stack }
    }

    private func belongs(_ snapshot: ResticSnapshot) -> Bool {
        snapshot.stack == stack && snapshot.volume.map(TrackedVolume.isValidName) == true
    }

    /// Without a name, they are all that the stack uses, or else the swarm's only one.
    private func targetNames(_ asked: String?) throws(SwarmError) -> [String] {
        let used: [String] =
            services.compactMap(\.spec.options.backupTarget)
            + scope.store.volumes.all.filter { $0.stack == stack }.compactMap(\.lastGoodBackup?.target)
        let known: Set<String> = Set(
            used.compactMap { scope.store.resource(ofKind: BackupTarget.kind, named: $0)?.spec.name })
        return asked == nil && !known.isEmpty
            ? known.sorted() : [try SnapshotFinder.targetName(asked, for: "", in: scope.store)]
    }

    /// Names the stack's data that has no snapshot. One dump stands for all members of the `dumped` services.
    private func gaps(besides saved: Set<String>, _ dumped: Set<String>) -> [String] {
        let facts: VolumeFacts = VolumeFacts(scope.store)
        let verdicts: [MountVerdict] = services.filter { !dumped.contains($0.spec.name) }.flatMap { service in
            facts.backups.slots(of: service).flatMap { MountJudge(service, facts).verdicts(slot: $0) }
        }
        let missing: [MountVerdict] = verdicts.filter {
            $0.holdsData && $0.fate != .lostWithTask && !saved.contains($0.source)
        }
        return Set(missing.map(\.subject)).sorted().map { "\($0) is not restored: it has no snapshot" }
    }

    private func parts(
        of snapshots: [ResticSnapshot], at targets: [String: String], on node: ObjectID?
    ) async throws(SwarmError) -> [VolumeCommand.Part] {
        let current = VolumeScope(scope.principal, try await api.read())
        let answers: NodeInventories = await NodeInventories.ask(
            current.liveNodes, for: snapshots.compactMap(\.volume), api.node.nodeCalls)
        var parts: [VolumeCommand.Part] = []
        for snapshot in snapshots {
            let source = VolumeOperation.Restore(
                volume: snapshot.volume ?? "", target: targets[snapshot.id], snapshot: snapshot.id)
            let single: VolumeCommand = try current.restore(
                .init(source: source, stack: stack), as: nil, on: node, given: answers)
            if case .restore(_, _, let chosen, _) = single { parts.append(VolumeCommand.Part(source, node: chosen)) }
        }
        return parts
    }
}
