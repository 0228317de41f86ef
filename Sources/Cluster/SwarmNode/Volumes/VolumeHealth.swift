import Jobs
import Scheduling
package import Store
package import SwarmCore
package import SwarmModel

/// What is wrong with a tracked volume. `explain`, `doctor`, the metrics and the dashboard all judge by it.
package struct VolumeHealth {
    package let volume: TrackedVolume
    package let isLost: Bool
    private let facts: VolumeFacts
    private var store: ObjectStore { facts.store }
    private var followers: [VolumeIndex.User] { facts.backups.followers(ofVolume: volume.name) }

    package init(of volume: TrackedVolume, in store: ObjectStore) { self.init(of: volume, VolumeFacts(store)) }

    /// For one of several volumes.
    package init(of volume: TrackedVolume, _ facts: VolumeFacts) {
        (self.volume, self.facts, isLost) = (volume, facts, facts.store.isLost(volume))
    }

    /// The services that follow the record, by name.
    package var services: [Service] {
        Set(followers.map(\.service)).compactMap { store.services[$0] }.sorted { $0.spec.name < $1.spec.name }
    }

    /// Their tasks that mount the volume, are wanted and have not ended, in the order of their IDs.
    package var tasks: [SwarmTask] {
        var seen: Set<ObjectID> = []
        return followers.flatMap { facts.tasks(of: $0.service, slot: $0.slot) }.filter { task in
            task.desiredState <= .complete && !task.status.state.isTerminal && seen.insert(task.id).inserted
        }
    }

    /// Whether the data is lost, and a task waits for the user's choice.
    package var isAwaited: Bool { isLost && tasks.contains { $0.volumeWait == .dataLost } }

    /// The last move's failure, as long as the data still has to leave its node.
    package var failingMove: TrackedVolume.MoveFailure? {
        guard let failure = volume.moveFailure, !isLost, let node = store.nodes[volume.node ?? ""] else { return nil }
        let mustMove: Bool = tasks.contains { task in
            let constraints: [String] =
                store.services[task.serviceID ?? ""]?.spec.taskTemplate.placement?.constraints ?? []
            return node.spec.availability == "drain" || task.volumeWait == .needsMove
                || constraints.contains { (try? PlacementConstraint($0))?.matches(node) == false }
        }
        return mustMove ? failure : nil
    }

    private var shared: TrackedVolume { facts.backups.withSharedResults(volume) }

    package var failedBackup: BackupResult? { facts.backups.failedBackup(of: volume) }

    /// A target that does not exist, although one of the volume's schedules names it.
    package var missingTarget: String? {
        facts.backups.schedules(saving: volume.name).lazy.compactMap(\.spec.options.backupTarget).first {
            store.resource(ofKind: BackupTarget.kind, named: $0) == nil
        }
    }

    /// The first scheduled time after the last verification that passed, or else since the volume is tracked. Nil
    /// unless `backup.verify` covers the volume.
    package var verificationDue: Timestamp? {
        guard volume.hasData, let resource = store.resources[TrackedVolume.resourceID(of: volume.name)] else {
            return nil
        }
        return followers.compactMap { user -> Timestamp? in
            guard let service = store.services[user.service], let text = service.spec.options.backupVerify,
                service.spec.options.effectiveBackupMode != .command
                    || facts.backups.firstVolume(of: service, slot: user.slot ?? 1) == volume.name
            else { return nil }
            return (try? Schedule(text))?.next(after: shared.lastVerification?.time ?? resource.createdAt)
        }.min()
    }

    /// When the next good backup should be complete; nil unless a schedule covers the volume.
    ///
    /// That is the first scheduled time after the last good backup, plus as long as that took. Without one, it is the
    /// first scheduled time since the volume is tracked. So failed and skipped attempts do not postpone it.
    package var backupDue: Timestamp? {
        guard volume.hasData, let resource = store.resources[TrackedVolume.resourceID(of: volume.name)] else {
            return nil
        }
        let last: BackupResult? = shared.lastGoodBackup
        let schedules: [Schedule] = facts.backups.schedules(saving: volume.name)
            .compactMap(\.spec.options.backupSchedule).compactMap { try? Schedule($0) }
        let next: Timestamp? = schedules.compactMap { $0.next(after: last?.startedAt ?? resource.createdAt) }.min()
        return next.map { $0 + (last.map { $0.endedAt - $0.startedAt } ?? .zero) }
    }
}

extension ObjectStore {
    /// What has become of a lost volume's node, or of the data on it.
    package enum Loss: String, Sendable { case down, removed, missing }

    /// Nil unless the volume is lost.
    package func loss(of volume: TrackedVolume) -> Loss? {
        guard isLost(volume) else { return nil }
        guard let node = nodes[volume.node ?? ""] else { return .removed }
        return node.status.state == "down" ? .down : .missing
    }
}
