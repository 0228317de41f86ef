import Dispatching
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Keeps the node's record current, and restarts its session when that no longer fits the machine or the swarm.
@NodeLoop
final class SessionRepair {
    /// How long the others must report this manager's demotion before it believes them. A deposed leader notices that
    /// it no longer leads in less time.
    private static let demotionDelay: Duration = .seconds(5)

    private let context: NodeContext
    private let driver: NodeDriver
    private let lifecycle: ClusterLifecycle
    /// Since when the other managers report that they continue without this one, whose log is damaged.
    private var demotedAt: Instant?
    /// Since when the machine's addresses differ from those in use.
    private var movedAt: Instant?

    init(_ context: NodeContext, _ driver: NodeDriver, _ lifecycle: ClusterLifecycle) {
        (self.context, self.driver, self.lifecycle) = (context, driver, lifecycle)
    }

    func reset() { (demotedAt, movedAt) = (nil, nil) }

    /// Whether the swarm no longer counts on the votes that this manager's damaged log may have lost.
    var isDemotionConfirmed: Bool { demotedAt.map { context.clock.now() - $0 >= Self.demotionDelay } ?? false }

    func updateRecord() {
        guard let machine = driver.machine, let session = driver.session else { return }
        let peers = Array(driver.knownPeers.prefix(NodeRecord.peersMax))
        // A node that sees nobody keeps the peers that it knew last.
        if !peers.isEmpty, peers != session.record.peers { session.updateRecord { $0.peers = peers } }
        if let serving = machine.servingExternalEndpoints, serving != session.record.servingEndpoints ?? [] {
            session.updateRecord { $0.servingEndpoints = serving.isEmpty ? nil : serving }
        }
        if session.record.isForced, machine.isLeader,
            machine.store.nodes.sorted.allSatisfy({ $0.id == machine.nodeID || $0.spec.role == "worker" })
        {
            session.updateRecord { $0.isForced = false }
        }
    }

    func restartIfNeeded() {
        guard let session = driver.session else { return lifecycle.isRestartDue ? lifecycle.restart() : () }
        if canReplaceLog(session) || hasMoved(session) { lifecycle.restart() }
    }

    /// Once it is demoted and has a worker's certificate, the node can start an empty log and be promoted again.
    private func canReplaceLog(_ session: SwarmSession) -> Bool {
        guard session.damage != nil, driver.machine?.session.isManager == false else {
            demotedAt = nil
            return false
        }
        demotedAt = demotedAt ?? context.clock.now()
        return isDemotionConfirmed && !session.hasManagerCertificate
    }

    /// Whether the machine has had other addresses for long enough.
    private func hasMoved(_ session: SwarmSession) -> Bool {
        guard !lifecycle.isChanging, let addresses = context.ports.peers.cachedAddresses() else { return false }
        var record = session.record
        guard let delay = record.follow(addresses) else {
            movedAt = nil
            // An address may have moved to another interface, such as a new bridge.
            if record != session.record { session.updateRecord { $0 = record } }
            return false
        }
        let now = context.clock.now()
        let since = movedAt ?? now
        movedAt = since
        return now - since >= delay
    }
}
