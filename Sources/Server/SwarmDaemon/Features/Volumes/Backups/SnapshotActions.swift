import APITypes
import DockerAPI
import Orchestration
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import VolumeEngines

/// Carries out one user's request about a volume's snapshots.
struct SnapshotActions: Sendable {
    private let volume: VolumeActions
    private var store: ObjectStore { volume.scope.store }

    init(_ volume: VolumeActions) { self.volume = volume }

    func verify(_ body: VolumeRequest) async throws(SwarmError) -> VolumeResponse {
        let timeout: Int64? = try body.timeout.map { text throws(SwarmError) in try GoDuration.parse(text) }
        let node: ObjectID? = try body.node.map(volume.scope.node)
        let found: SnapshotFinder.Found = try await find(body)
        let source = VolumeOperation.Restore(
            volume: found.snapshot.volume ?? volume.name, target: found.target, snapshot: found.snapshot.id)
        var response: VolumeResponse = try await volume.submit(
            .verify(source, node: node, command: body.command, timeoutNanoseconds: timeout))
        (response.snapshot, response.snapshotTime) = (found.snapshot.id, found.snapshot.time)
        response.warnings += found.warnings
        return response
    }

    func pin(_ body: VolumeRequest) async throws(SwarmError) -> VolumeResponse {
        try await change(body, withWholeBackup: true) { keeper, snapshot throws(SwarmError) in
            try await keeper.pin(snapshot, host: store.cluster?.snapshotHost ?? "")
        }
    }

    func unpin(_ body: VolumeRequest) async throws(SwarmError) -> VolumeResponse {
        try await change(body, withWholeBackup: true) { keeper, snapshot throws(SwarmError) in
            try await keeper.unpin(snapshot)
        }
    }

    func forget(_ body: VolumeRequest) async throws(SwarmError) -> VolumeResponse {
        try await change(body) { keeper, snapshot throws(SwarmError) in
            if let reason = objection(toForgetting: snapshot) {
                throw SwarmError(.conflict, "cannot forget snapshot \(snapshot.id.prefix(8)): \(reason)")
            }
            try await keeper.forget(snapshot)
        }
    }

    /// The warnings say what goes.
    func confirmRetention(isDryRun: Bool) async throws(SwarmError) -> VolumeResponse {
        guard let record = try volume.scope.record(volume.name) else { throw VolumeScope.notFound(volume.name) }
        let changes: [ShorterRetention] = ShorterRetention.all(of: record, in: store)
        var response = VolumeResponse()
        response.warnings = await RetentionPreview(scope: volume.scope).lines(for: changes, volume.api)
        let faster: [FasterSchedule] = FasterSchedule.all(of: record, in: store)
        response.warnings += faster.map(\.effect)
        let isNeeded: Bool = !changes.isEmpty || !faster.isEmpty
        if !isNeeded { response.warnings = ["volume \(volume.name) has no shorter retention to confirm"] }
        if !isDryRun, isNeeded { _ = try await volume.submit(.confirmRetention(volume: volume.name)) }
        return response
    }

    private func objection(toForgetting snapshot: ResticSnapshot) -> String? {
        if let other = snapshot.volume, other != volume.name { return "it is of volume \(other). Name that one" }
        if snapshot.isPinned == true { return "it is pinned. Run `swarmctl volume unpin` first" }
        if !snapshot.host.hasPrefix(store.cluster?.id ?? "") { return "another swarm made it. Use `restic forget`" }
        if store.volumes[volume.name]?.lastGoodBackup?.snapshot.map(snapshot.id.hasPrefix) == true {
            return "it is the volume's last backup. Make a new one first"
        }
        let isRead: Bool = VolumeDispatch(store).sparedSnapshots(of: []).contains(where: snapshot.id.hasPrefix)
        return isRead ? "it is being restored. Wait until that has ended" : nil
    }

    private func find(_ body: VolumeRequest) async throws(SwarmError) -> SnapshotFinder.Found {
        _ = try volume.scope.record(volume.name)
        return try await SnapshotFinder(volume.api).find(volume.name, body, volume.scope)
    }

    /// A snapshot may be of no use without those that its backup has made of the task's other volumes.
    private func change(
        _ body: VolumeRequest, withWholeBackup: Bool = false,
        _ work: (SnapshotKeeper, ResticSnapshot) async throws(SwarmError) -> Void
    ) async throws(SwarmError) -> VolumeResponse {
        guard body.snapshot != nil else { throw SwarmError(.invalidArgument, "the body needs a Snapshot: its ID") }
        let found: SnapshotFinder.Found = try await find(body)
        RequestNotes.note(
            "volume", name: volume.name, labels: found.snapshot.stack.map { [StackLabel.namespace: $0] } ?? [:])
        let finder = SnapshotFinder(volume.api)
        let keeper = SnapshotKeeper(try finder.repository(found.target, in: store))
        try await work(keeper, found.snapshot)
        if withWholeBackup, let operation = found.snapshot.operation {
            for other in try await finder.everything(at: found.target, volume.scope)
            where other.operation == operation && other.volume != found.snapshot.volume {
                try await work(keeper, other)
            }
        }
        var response = VolumeResponse()
        (response.snapshot, response.snapshotTime) = (found.snapshot.id, found.snapshot.time)
        return response
    }
}
