import SwarmCore
package import SwarmModel

/// Decides whose snapshots a caller may list, pin, verify and restore, however it names them.
package struct SnapshotAccess: Sendable {
    private let principal: Principal
    private let cluster: Cluster?

    package init(_ principal: Principal, in cluster: Cluster?) { (self.principal, self.cluster) = (principal, cluster) }

    /// Those of the caller's stacks. Another swarm may use the same names for other data, so that needs an operator.
    package func readable(_ all: [ResticSnapshot]) -> [ResticSnapshot] {
        all.filter { principal.covers(stack: $0.stack) && (principal.role >= .operator || isOwn($0)) }
    }

    /// Follows the subject of an error about missing snapshots.
    package var limitation: String {
        principal.role >= .operator ? "" : " from this swarm (those of other swarms need an operator)"
    }

    /// A restored swarm shares its original's past. The original may still run, and its later snapshots are its own.
    private func isOwn(_ snapshot: ResticSnapshot) -> Bool {
        guard let cluster else { return false }
        guard snapshot.host != cluster.snapshotHost else { return true }
        return cluster.restoreID != nil && snapshot.host.hasPrefix(cluster.id)
            && snapshot.time <= cluster.restoredAt ?? snapshot.time
    }
}
