import ClusterSecurity
import Consensus
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Takes this node's state for a backup, and restores one.
@NodeLoop
struct Backups {
    private let context: NodeContext
    private let driver: NodeDriver
    private let lifecycle: ClusterLifecycle

    init(_ context: NodeContext, _ driver: NodeDriver, _ lifecycle: ClusterLifecycle) {
        (self.context, self.driver, self.lifecycle) = (context, driver, lifecycle)
    }

    /// The swarm's object as this node has it now; nil unless the node is a manager.
    var managedCluster: Cluster? { driver.isManager ? driver.store.cluster : nil }

    /// The state as the leader confirms it, or else as this manager holds it.
    func input() async throws(SwarmError) -> BackupInput {
        try driver.requireManager()
        let session = driver.session
        let confirmed = try? await driver.read()
        try driver.requireManager()
        guard session === driver.session, let machine = driver.machine else {
            throw SwarmError(.unavailable, SwarmText.changing)
        }
        // Without a quorum gossip may know nobody, and the record still has the last known addresses.
        let present = machine.knownPeers
        let ids = Set(present.map(\.nodeID))
        let peers = present + (session?.record.peers ?? []).filter { !ids.contains($0.nodeID) }
        return BackupInput(
            confirmed: confirmed, capture: machine.capture, peers: Array(peers.prefix(NodeRecord.peersMax)),
            release: context.facts.version, time: context.clock.timestamp())
    }

    /// Of `request`, only the addresses and the availability are used.
    func restore(_ backup: BackupFile, _ request: SwarmInitialization) async throws(SwarmError) -> SwarmRestore.Report {
        var request = request
        if request.advertiseAddress.isEmpty { request.advertiseAddress = context.facts.defaultAddress }
        let (facts, machine, now) = (context.facts, context.ports.peers.addresses(), context.clock.timestamp())
        let restore = try await BackupWorker.run { [request] in
            try SwarmRestore(backup, request, facts: facts, machine: machine, at: now)
        }
        try await lifecycle.restore(restore.credentials, from: restore.snapshot)
        context.logger.notice(
            "swarm restored from a backup",
            metadata: ["cluster.id": "\(backup.manifest.clusterID)", "backup.time": "\(backup.manifest.createdAt)"])
        return restore.report
    }
}
