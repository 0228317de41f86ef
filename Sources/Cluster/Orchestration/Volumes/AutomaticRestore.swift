import Scheduling
import Store
import SwarmCore
import SwarmModel

/// What `volume.on-loss=restore` does about a group of volumes with lost data.
enum AutomaticRestore {
    /// By volume.
    case restore([(name: String, backup: BackupResult)])
    /// The text follows "is not restored because". It is stored, so it must not change with the time.
    case blocked(String)

    init(_ volumes: [TrackedVolume], in store: ObjectStore, at now: Timestamp) {
        var parts: [(name: String, backup: BackupResult)] = []
        for volume in volumes {
            guard let backup = volume.backups.last(where: { $0.error == nil && $0.mode != .command }) else {
                self = .blocked("volume \(volume.name) has no backup")
                return
            }
            if let reason = Self.objection(to: backup, of: volume, in: store, at: now) {
                self = .blocked(reason)
                return
            }
            parts.append((volume.name, backup))
        }
        let isOneMoment: Bool = Set(parts.map(\.backup.startedAt)).count == 1
        self = isOneMoment ? .restore(parts) : .blocked("the newest backups of its task's volumes differ in time")
    }

    private static func objection(
        to backup: BackupResult, of volume: TrackedVolume, in store: ObjectStore, at now: Timestamp
    ) -> String? {
        guard store.isLost(volume) else { return "volume \(volume.name), which belongs with it, has newer data" }
        guard let limit = store.maximumBackupAge(ofVolume: volume.name) else {
            return "not all services that write to volume \(volume.name) have volume.on-loss=restore"
        }
        let subject: String = "the newest backup, from \(backup.startedAt.inWholeSeconds),"
        if now - backup.startedAt > limit {
            return "\(subject) is older than volume.max-age (\(GoDuration.format(limit.wholeNanoseconds)))"
        }
        if backup.history ?? volume.history != volume.history { return "\(subject) has data that was replaced since" }
        return volume.failedVerification?.snapshot == backup.snapshot ? "\(subject) has failed its verification" : nil
    }
}

extension Workspace {
    /// Starts the restores that the service's tasks wait for, or records why there are none.
    mutating func planRestores(of service: Service, _ tasks: [SwarmTask]) {
        let isAsked: Bool = service.spec.options.volumeOnLoss == .restore
        for task in tasks where task.isLive && !draft.isFull {
            let names: [String] = store.trackedVolumes(of: service, slot: task.slot ?? 0)
            for var record in names.compactMap({ store.volumes[$0] })
            where record.restoreObstacle != nil && !store.isLost(record) {
                (record.restoreObstacle, record.hasRestoreFailed) = (nil, nil)
                draft.put(record)
            }
            guard isAsked, task.volumeWait == .dataLost else { continue }
            // Room may appear, and another service's lease may end.
            awaitsOtherService = true
            planRestore(of: VolumeGroup(of: names, in: store))
        }
    }

    private mutating func planRestore(of group: VolumeGroup) {
        let volumes: [TrackedVolume] = group.volumes.filter(\.hasData)
        let holders: [SwarmTask] = volumes.flatMap(VolumeWriters(store).holders(of:))
        let holds: [LossVerdict.Hold?] = volumes.filter(store.isLost).map { LossVerdict(of: $0, in: store).hold }
        // The objections below name a service that has not asked for the restore.
        guard !holds.isEmpty, holds.allSatisfy({ $0 == nil || $0 == .choice }), store.volumes.survey == nil,
            volumes.allSatisfy({ store.volumes.activeOperation(on: $0.name) == nil })
        else { return }
        // Only a lack of room is worth another attempt. The backup's age limits their number.
        let attempts: [VolumeOperation] = store.volumes.operations.filter { operation in
            operation.isAutomaticRestore && volumes.contains { operation.names == [$0.name] }
        }
        let full: [VolumeOperation] = attempts.filter { $0.result?.fault == .noRoom }
        if volumes.contains(where: { $0.hasRestoreFailed == true }) {
            let latest: Timestamp? = attempts.map(\.startedAt).max()
            guard let end = full.first(where: { $0.startedAt == latest })?.endedAt else { return }
            guard end + .seconds(30) <= now else { return revisit(at: end + .seconds(30)) }
        }
        let unfenced: SwarmTask? = holders.first { task in
            guard let spec = store.services[task.serviceID ?? ""]?.spec else { return false }
            return (store.parent(of: spec)?.spec ?? spec).options.volumeOnLoss == .restore
        }
        var obstacle: String? = unfenced.map {
            "task \($0.displayName) was started without fence.after, and may still run"
        }
        switch AutomaticRestore(volumes, in: store, at: now) {
        case .blocked(let reason): obstacle = reason
        case .restore(let parts):
            if obstacle == nil { obstacle = startRestores(parts, of: group, avoiding: Set(full.map(\.node))) }
        }
        for var record in volumes where store.isLost(record) {
            (record.restoreObstacle, record.hasRestoreFailed) = (obstacle, nil)
            draft.put(record)
        }
    }

    /// Returns why they cannot start.
    private mutating func startRestores(
        _ parts: [(name: String, backup: BackupResult)], of group: VolumeGroup, avoiding full: Set<ObjectID>
    )
        -> String?
    {
        let targets: MoveTargets = moveTargets ?? MoveTargets(of: store, at: now)
        moveTargets = targets
        guard let node = targets.best(for: group, excluding: full) ?? targets.best(for: group, excluding: []) else {
            return "no node suits its services"
        }
        var operations: [VolumeOperation] = []
        for (name, backup) in parts {
            var source = VolumeOperation.Restore(volume: name, target: backup.target, snapshot: backup.snapshot)
            source.backupTime = backup.startedAt
            let cause: String = "its data on \(store.volumes[name]?.hostname ?? "") is lost"
            let new = NewVolumeOperation(id: Identifier.random(using: &generator), cause: cause, in: store, at: now)
            do { operations.append(try new.restore(name, from: source, on: node, stack: nil)) } catch {
                return error.message
            }
        }
        for var operation in operations {
            operation.batch = operations.count > 1 ? operations.first?.id : nil
            draft.put(operation)
        }
        moveTargets?.reserve(node, for: group)
        return nil
    }
}
