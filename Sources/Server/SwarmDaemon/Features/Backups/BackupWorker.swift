import ClusterSecurity
import NIOPosix
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A manager's state at one moment. Taking it copies no objects.
struct BackupInput: Sendable {
    /// The result of a linearizable read; nil if no leader confirmed one.
    var confirmed: ObjectStore?
    var capture: StoreCapture
    var peers: [NodeRecord.Peer]
    var release: String
    var time: Timestamp

    /// Encodes the state. This takes seconds for a large swarm, so it must not run on an event loop.
    func content() throws(SwarmError) -> BackupFile {
        let codec = PackedObjectCodec()
        let store: ObjectStore = if let confirmed { confirmed } else { try capture.newestStore(codec: codec) }
        guard let cluster = store.cluster else {
            throw SwarmError(.unavailable, "this manager has not received the swarm's state yet. Use another manager")
        }
        let manifest = BackupManifest(
            clusterID: cluster.id, createdAt: time, release: release, epoch: capture.epoch, term: capture.term,
            mayLag: confirmed == nil,
            peers: peers.map {
                BackupManifest.Peer(
                    nodeID: $0.nodeID, addresses: $0.addresses, gossipAddress: $0.gossipAddress,
                    dataPathAddress: $0.dataPathAddress)
            })
        return BackupFile(manifest: manifest, snapshot: codec.encode(store))
    }
}

enum BackupWorker {
    /// Runs key derivation, encoding or file access on a thread that may block.
    static func run<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws(SwarmError) -> Value {
        do {
            return try await NIOThreadPool.singleton.runIfActive(body)
        } catch {
            throw error as? SwarmError ?? SwarmError(.unavailable, "the operation was interrupted", cause: "\(error)")
        }
    }
}
