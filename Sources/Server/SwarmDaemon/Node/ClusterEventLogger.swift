import Events
import Logging
import Monitoring
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Writes leader changes and the events in commits to the daemon's log.
@NodeLoop
final class ClusterEventLogger {
    private let context: NodeContext
    private let driver: NodeDriver
    private var leaders = LeaderLog()

    init(_ context: NodeContext, _ driver: NodeDriver) { (self.context, self.driver) = (context, driver) }

    /// Takes new commits only. Those that a start replays were logged before it.
    func log(_ commit: Commit, volumes: [VolumeEvent]) {
        let now = context.clock.timestamp()
        for entry in CommitLog.entries(for: commit, volumes: volumes, at: now, hostname: { hostname(of: $0) }) {
            context.logger.log(entry)
        }
    }

    /// Runs after every step, and reads the machine only when the term has changed.
    func followLeader() {
        let entry = leaders.observe(term: driver.leaderTerm, isManager: driver.isManager) {
            guard let machine = driver.machine, let id = machine.leaderID else { return nil }
            return LeaderLog.Leader(id: id, hostname: hostname(of: id), isThisNode: id == machine.nodeID)
        }
        if let entry { context.logger.log(entry) }
    }

    func sessionClosed() { leaders = LeaderLog() }

    private func hostname(of node: ObjectID) -> String? { driver.store.nodes[node]?.description.hostname }
}
