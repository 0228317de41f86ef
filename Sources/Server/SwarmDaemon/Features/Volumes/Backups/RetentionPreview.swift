import HostSystem
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import VolumeEngines

/// Says which snapshots a shorter retention would remove.
struct RetentionPreview: Sendable {
    /// A deployment does not wait longer for a target.
    private static let timeout: Duration = .seconds(10)
    private static let maximumListed: Int = 5

    let scope: VolumeScope

    /// It counts the next backup, after which the retention applies.
    func removed(by change: ShorterRetention, among snapshots: [ResticSnapshot], at now: Timestamp) -> [ResticSnapshot]
    {
        let (store, name): (ObjectStore, String) = (scope.store, change.volume)
        let host: String = store.cluster?.snapshotHost ?? ""
        let mode: BackupMode = store.services.named(change.series.service)?.spec.options.effectiveBackupMode ?? .pause
        let tags: [String] = ResticSnapshot.tags(
            volume: name, stack: nil, mode: mode, operation: "next", bytes: nil, history: store.volumes[name]?.history)
        let next = ResticSnapshot(
            id: "next", time: now, host: host,
            tags: tags + ResticSnapshot.tags(of: change.series) + SnapshotOrder.tags(after: snapshots, at: now))
        return RetentionRule(volume: name, change.series, host: host, keep: change.keep).expired(
            among: snapshots + [next], sparing: VolumeDispatch(store).sparedSnapshots(of: [name]) + [next.id])
    }

    func lines(for all: [ShorterRetention], _ api: NodeAPI) async -> [String] {
        let changes: [ShorterRetention] = all.filter {
            scope.principal.covers(stack: scope.store.volumes[$0.volume]?.stack)
        }
        var lists: [String: [ResticSnapshot]] = [:]
        for target in Set(changes.map(\.series.target)) {
            lists[target] = try? await Deadline.run(within: Self.timeout, target) { () throws(SwarmError) in
                try await SnapshotFinder(api).everything(at: target, scope)
            }
        }
        return changes.map { change in
            let subject: String = "backup.keep=\(change.keep)"
            guard let snapshots = lists[change.series.target] else {
                return
                    "the target could not be read: `swarmctl volume backups \(change.volume)` shows what \(subject) "
                    + "would remove"
            }
            let going: [ResticSnapshot] = removed(by: change, among: snapshots, at: api.now())
            let names: [String] = going.prefix(Self.maximumListed).map {
                "\($0.id.prefix(8)) (\($0.time.inWholeSeconds))"
            }
            return "\(subject) would remove \(going.count) of the snapshots of volume \(change.volume)"
                + (names.isEmpty ? "" : ": " + names.joined(separator: ", "))
                + (going.count > names.count ? " and newer ones" : "")
        }
    }
}
