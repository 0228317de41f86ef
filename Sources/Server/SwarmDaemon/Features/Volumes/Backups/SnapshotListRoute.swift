import APITypes
import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import VolumeEngines

/// `GET /swarmd/volumes/{name}/backups`: the repository's snapshots, and the record's failed attempts.
enum SnapshotListRoute {
    static func add(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/volumes/{name}/backups", access: .viewer, stacks: .filtered) { request in
            let (volume, principal, store) = (request.capture("name"), request.principal, try await api.read())
            let record: TrackedVolume? = store.volumes[volume]
            let unknown = SwarmError(.notFound, "no such volume: \(volume)")
            if let record, !principal.covers(stack: record.stack) { throw unknown }
            let target: String = try SnapshotFinder.targetName(request.value("target"), for: volume, in: store)
            let scope = VolumeScope(principal, store)
            var (snapshots, failure): ([ResticSnapshot], SwarmError?) = ([], nil)
            do throws(SwarmError) {
                snapshots = try await SnapshotFinder(api).snapshotsAndDumps(of: volume, at: target, scope)
            } catch { failure = error }
            snapshots = store.snapshots(for: volume, among: scope.snapshots.readable(snapshots))
            var results: [BackupResult] = record?.backups ?? []
            if failure == nil, principal.stacks == nil, store.volumes.activeOperation(on: volume) == nil,
                let last = results.lastIndex(where: { $0.error == nil }), let id = results[last].snapshot,
                !snapshots.contains(where: {
                    $0.id.hasPrefix(id) || $0.volume == volume && $0.time > results[last].endedAt
                })
            {
                results[last].error = "its snapshot \(id) is no longer at the target"
                results[last].errorWithoutOutput = results[last].error
            }
            let shared: [BackupResult] = record.map(BackupCoverage(store).withSharedResults)?.backups ?? []
            results += shared.filter { $0.mode == .command && record?.backups.contains($0) == false }
            for (index, result) in results.enumerated() {
                results[index].error = result.error(withOutput: scope.seesOutput && !scope.isShared(volume))
            }
            var list = merged(snapshots, results, target: target, swarm: store.cluster?.snapshotHost)
            let members: [String?: String] = Dictionary(snapshots.map { ($0.id, $0.volume ?? "") }) { one, _ in one }
            for (index, entry) in list.backups.enumerated() where members[entry.id] != volume {
                list.backups[index].otherVolume = members[entry.id]
            }
            for snapshot in snapshots {
                guard let doubt = store.doubt(about: snapshot),
                    let index = list.backups.firstIndex(where: { $0.id == snapshot.id })
                else { continue }
                list.backups[index].warning = doubt
            }
            for change in record.map({ ShorterRetention.all(of: $0, in: store) }) ?? [] {
                let going: Set<String?> = Set(
                    RetentionPreview(scope: scope).removed(by: change, among: snapshots, at: api.now()).map(\.id))
                for index in list.backups.indices where going.contains(list.backups[index].id) {
                    list.backups[index].removedBy = change.keep.description
                }
            }
            if let failure, list.backups.isEmpty { throw failure }
            if principal.stacks != nil, record == nil, snapshots.isEmpty { throw unknown }
            list.error = failure?.description
            return try .report(list)
        }
    }

    static func merged(
        _ snapshots: [ResticSnapshot], _ results: [BackupResult], target: String, swarm: ObjectID?
    ) -> VolumeBackupList {
        let results: [BackupResult] = results.filter { $0.target.lowercased() == target.lowercased() }
        let entries: [VolumeBackupList.Entry] = snapshots.map { snapshot in
            let result: BackupResult? = results.first { $0.snapshot.map(snapshot.id.hasPrefix) == true }
            var entry = VolumeBackupList.Entry(id: snapshot.id, time: snapshot.time, mode: snapshot.mode ?? "")
            (entry.bytes, entry.warning) = (result?.bytes ?? snapshot.bytes, result?.warning)
            entry.otherSwarm = snapshot.host == swarm ? nil : snapshot.host
            (entry.series, entry.isPinned) = (snapshot.series?.description, snapshot.isPinned)
            return entry
        }
        let failures: [VolumeBackupList.Entry] = results.filter { $0.error != nil }.map { result in
            var entry = VolumeBackupList.Entry(id: nil, time: result.startedAt, mode: result.mode.rawValue)
            entry.error = result.error
            return entry
        }
        let all = SnapshotOrder.merged(entries, failures.sorted { $0.time < $1.time }, by: \.time)
        return VolumeBackupList(target: target, backups: all.reversed())
    }
}
