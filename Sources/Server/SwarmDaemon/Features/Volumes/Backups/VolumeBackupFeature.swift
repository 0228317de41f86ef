import EngineHTTP
import SwarmCore
import SwarmModel
import VolumeEngines

/// Backup targets, and the lists of their snapshots. ``VolumeBackupRunner`` does a node's backups and restores.
struct VolumeBackupFeature: DaemonFeature {
    private let context: NodeContext

    init(_ node: NodeParts) { context = node.context }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(SnapshotFinder.call) { [context] query, _ throws(SwarmError) in
            try await SnapshotFinder.list(query, context)
        }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        BackupTargetRoutes(api: api).add(to: &router)
        SnapshotListRoute.add(to: &router, api)
    }
}

extension NodeContext {
    /// Holds the key files of running restics.
    var resticRunDirectory: String { configuration.runDirectory + "/restic" }

    /// Throws if restic is not installed.
    func repository(_ name: String, _ target: BackupTarget) throws(SwarmError) -> ResticRepository {
        try ResticRepository(
            name, target, runDirectory: resticRunDirectory,
            cacheDirectory: configuration.dataDirectory + "/restic-cache")
    }
}
