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
    func restore(
        _ backup: BackupFile, _ request: SwarmInitialization, isForced: Bool = false
    ) async throws(SwarmError) -> SwarmRestore.Report {
        var request = request
        if request.advertiseAddress.isEmpty { request.advertiseAddress = context.facts.defaultAddress }
        let (facts, machine, now) = (context.facts, context.ports.peers.addresses(), context.clock.timestamp())
        let restore = try await BackupWorker.run { [request] in
            try SwarmRestore(backup, request, facts: facts, machine: machine, at: now, isForced: isForced)
        }
        var credentials = restore.credentials
        var takeover = RestoreTakeover()
        // The lifecycle refuses a node that is in a swarm.
        if !isForced, driver.session == nil {
            takeover.receive(try await leaderlessNodes(of: restore), in: restore.store)
            // Gossip must not reach the others either.
            for (index, peer) in credentials.record.peers.enumerated()
            where !takeover.mayContact(peer.nodeID, in: restore.store) {
                credentials.record.peers[index].gossipAddress = ""
            }
        }
        try await lifecycle.restore(credentials, from: restore.snapshot)
        if driver.session?.takeover.isDeclined == false { driver.session?.takeover = takeover }
        context.logger.notice(
            "swarm restored from a backup",
            metadata: ["cluster.id": "\(backup.manifest.clusterID)", "backup.time": "\(backup.manifest.createdAt)"])
        return restore.report
    }

    /// Throws if a node of the backup has a working leader.
    private func leaderlessNodes(of restore: SwarmRestore) async throws(SwarmError) -> LeaderInquiry.Answers {
        let inquiry = LeaderInquiry(
            context: context, identity: restore.credentials.identity, epoch: restore.credentials.record.epoch)
        let answers = await inquiry.ask(Array(restore.addresses.prefix(LeaderInquiry.batchSize)))
        guard let led = answers.filter({ $0.value != .leaderless }).keys.min() else { return answers }
        throw SwarmError(
            .failedPrecondition,
            "the backup's swarm is still working: node \(restore.store.nodes[led]?.displayName ?? led) has a leader. "
                + "Nothing was changed. To try the backup, use a machine that cannot reach that swarm. To take over "
                + "its nodes and discard every change since the backup, add --force")
    }
}
