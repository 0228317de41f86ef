import ClusterSecurity
import Dispatching
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Keeps this node's gossip keys current. On the leader it also rotates them, as `GossipKeyRotation` decides.
@NodeLoop
final class GossipKeyUpdater {
    private let context: NodeContext
    private let driver: NodeDriver
    private var askedAt: Instant?

    init(_ context: NodeContext, _ driver: NodeDriver) { (self.context, self.driver) = (context, driver) }

    func reset() { askedAt = nil }

    func check() {
        guard let machine = driver.machine, let session = driver.session else { return }
        // An old snapshot's keys would shut this node out of the gossip, by which managers find each other.
        if let cluster = machine.store.cluster, machine.isManager, machine.hasCaughtUp {
            use(cluster.gossipKeys ?? [], in: session)
            if machine.isLeader { rotate(cluster) }
            return
        }
        let now = context.clock.now()
        if let askedAt, now - askedAt < GossipKeyRotation.pollInterval { return }
        guard machine.session.session != nil else { return }
        askedAt = now
        Task {
            guard let keys = try? await ManagerClient(driver: driver).call(ClusterCall.gossipKeys, ()),
                session === driver.session
            else { return }
            use(keys, in: session)
        }
    }

    private func rotate(_ cluster: Cluster) {
        let now = context.clock.timestamp()
        let keys = GossipKeyRotation.next(
            keys: cluster.gossipKeys ?? [], changedAt: cluster.gossipKeysChangedAt ?? cluster.createdAt, at: now
        ) { GossipKeys.text(.generate()) }
        guard let keys else { return }
        var changed = cluster
        (changed.gossipKeys, changed.gossipKeysChangedAt) = (keys, now)
        let actions: [StoreAction] = [.update(.cluster(changed))]
        Task { _ = try? await driver.write { .bootstrap(ticket: $0, actions) } }
    }

    private func use(_ keys: [String], in session: SwarmSession) {
        let storage = session.identity.storageRing(.secret)
        let stored = try? GossipKeys.opened(session.record.sealedGossipKeys, with: storage, of: context.paths.record)
        guard keys != stored, let ring = try? GossipKeys.ring(keys) else { return }
        session.links.replaceGossipKeys(ring)
        session.updateRecord { $0.sealedGossipKeys = GossipKeys.sealed(keys, with: storage) }
        context.logger.info("gossip encryption keys updated")
    }
}
