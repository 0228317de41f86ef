package import Consensus
import Jobs
package import Store
package import SwarmCore
package import SwarmModel

/// The state that a new manager starts from when it restores a backup.
///
/// The swarm went on after the backup was taken, so surviving nodes have seen counters that the backup lacks. Each
/// counter is raised past them, and the former managers become workers.
package struct RestoredSwarm: Sendable {
    /// More forced new clusters or root changes than any swarm goes through.
    static let epochMargin: UInt64 = 1000
    static let termMargin: Term = 1_000_000
    /// The index rises by this margin, and by more writes for each second of the backup's age than a swarm commits.
    static let indexMargin: UInt64 = 1_000_000_000
    static let writesPerSecondMax: UInt64 = 100_000
    /// Larger counters are refused, so that raising them cannot overflow.
    static let counterMax: UInt64 = 1 << 52

    package private(set) var store: ObjectStore
    package let epoch: UInt64
    package let term: Term
    package let configuration: ClusterConfiguration

    /// Prepares `backup`, which was taken at `takenAt` in that epoch and term, for `manager` to lead alone.
    package init(
        _ backup: ObjectStore, epoch: UInt64, term: Term, takenAt: Timestamp, manager: Node, at now: Timestamp,
        isForced: Bool = false
    ) throws(SwarmError) {
        guard var cluster = backup.cluster else {
            throw SwarmError(.invalidArgument, "the backup contains no swarm")
        }
        guard [backup.index, epoch, term, cluster.rootEpoch ?? 0].allSatisfy({ $0 < Self.counterMax }) else {
            throw SwarmError(.invalidArgument, "the backup's log index, term or epoch is out of range")
        }
        // Epochs follow the clock, so that a second restore outranks the first, whichever file it uses.
        let milliseconds = UInt64(clamping: now.nanoseconds / 1_000_000)
        self.epoch = max(epoch + Self.epochMargin, milliseconds)
        self.term = term + Self.termMargin
        configuration = ClusterConfiguration(voters: [NodeMachine.memberID(of: manager.id)])
        // Nodes ignore certificates and roots with a lower root epoch than they have seen.
        cluster.rootEpoch = max((cluster.rootEpoch ?? 0) + Self.epochMargin, milliseconds)

        (cluster.restoreID, cluster.restoredAt) = (String(manager.id.prefix(8)), now)
        cluster.rootRotation?.isRestored = true
        cluster.takeover = isForced ? nil : .pending
        var actions: [StoreAction] = [.update(.cluster(cluster)), .create(.node(manager))]
        for var node in backup.nodes.sorted {
            node.demote()
            node.managerStatus = nil
            // An unknown node keeps its tasks and gets no new ones.
            if node.status.state != "down" {
                (node.status.state, node.status.message) = ("unknown", "not seen since the swarm was restored")
            }
            actions.append(.update(.node(node)))
        }
        // The runs since the backup have probably taken place.
        for var job in backup.services.sorted.compactMap(ScheduledJob.init) {
            job.skipMissedRuns(at: now)
            actions.append(.update(.service(try job.packed())))
        }
        actions += Self.distrustingVolumes(in: backup, manager: manager.id)
        store = backup
        let age = UInt64(clamping: now.seconds - takenAt.seconds)
        let index = backup.index + Self.indexMargin + age * Self.writesPerSecondMax
        guard store.apply(Transaction(actions: actions, time: now), at: index).rejected.isEmpty else {
            throw SwarmError(.invalidArgument, "the backup already contains node \(manager.id)")
        }
    }

    /// Volumes may have moved since the backup. Its operations are over, and the nodes are asked what they have.
    private static func distrustingVolumes(in backup: ObjectStore, manager: ObjectID) -> [StoreAction] {
        guard backup.volumes.count > 0 else { return [] }
        var draft = StoreDraft(backup, maximumActions: .max)
        for operation in backup.volumes.operations { draft.remove(.resource, operation.id) }
        draft.put(VolumeSurvey(awaitedNodes: backup.nodes.ids + [manager]))
        return draft.actions
    }
}
