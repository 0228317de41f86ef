import Jobs
import Store
import SwarmCore
import SwarmModel

/// Starts the runs of `backup.schedule` and `backup.verify`. Missed runs become one, and none overlaps its like.
extension Workspace {
    /// After its backup, a schedule leaves a volume to the others for this long, or one that is always due would keep
    /// it.
    private static var turnDelay: Duration { .seconds(1) }
    /// A backup that is due waits this long for an election before it counts as missed.
    private static var electionDelay: Duration { .seconds(10) }

    /// Returns false if the draft is full.
    mutating func planBackups(of service: Service) -> Bool {
        guard let target = service.spec.options.backupTarget else { return true }
        let series = BackupSeries(service: service.spec.name, isScheduled: true, target: target)
        let coverage = BackupCoverage(store)
        guard !service.spec.options.hasPrimaryProbe else {
            planBackup(ofPrimaryAmong: coverage.members(of: service), service, series, at: target)
            return !draft.isFull
        }
        // The slot that has waited longest goes first, or a slow backup of slot 1 would leave no turn for the others.
        let turns: [(since: Timestamp, slot: Int, name: String)] = coverage.slots(of: service).compactMap { slot in
            guard let volume = store.volumes[coverage.firstVolume(of: service, slot: slot) ?? ""], volume.hasData else {
                return nil
            }
            return (volume[series].scheduledAt ?? .zero, slot, volume.name)
        }
        for (_, slot, name) in turns.sorted(by: <) {
            guard !draft.isFull else { return false }
            run(service.spec.options.backupVerify, \.verificationScheduledAt, of: series, on: name) {
                $0.startVerification(of: $1, service, slot: slot, at: target)
            }
            run(service.spec.options.backupSchedule, \.scheduledAt, of: series, on: name) {
                $0.startBackup(of: $1, VolumeBackupSettings(target: target, service: service, isScheduled: true))
            }
        }
        return true
    }

    /// The members share one schedule, whose times the first of them keeps. A backup waits for a primary.
    private mutating func planBackup(
        ofPrimaryAmong members: [(slot: Int, volume: TrackedVolume)], _ service: Service, _ series: BackupSeries,
        at target: String
    ) {
        guard let keeper = members.first?.volume.name else { return }
        let newest = members.max {
            $0.volume.lastGoodBackup?.startedAt ?? .zero < $1.volume.lastGoodBackup?.startedAt ?? .zero
        }
        // A former primary's volume is not verified again, so a newer snapshot has to clear its failure.
        for var record in members.map(\.volume) where record.name != newest?.volume.name {
            guard let failed = record.failedVerification, newest?.volume.lastVerification?.time ?? .zero > failed.time
            else { continue }
            record.failedVerification = nil
            draft.put(record)
        }
        run(service.spec.options.backupVerify, \.verificationScheduledAt, of: series, on: keeper) { work, _ in
            newest.map { work.startVerification(of: $0.volume, service, slot: $0.slot, at: target) } ?? false
        }
        let primary: SwarmTask? = store.tasks(ofService: service.id).first {
            $0.role == .primary && $0.isHandingOver != true && store.nodes[$0.nodeID ?? ""]?.status.state == "ready"
        }
        let name: String? = members.first { $0.slot == primary?.slot }?.volume.name
        run(service.spec.options.backupSchedule, \.scheduledAt, of: series, on: keeper) { work, _ in
            guard let volume = work.store.volumes[name ?? ""] else {
                work.noteMissedBackup(of: service, series, on: keeper, at: target)
                return false
            }
            return work.startBackup(
                of: volume, VolumeBackupSettings(target: target, service: service, isScheduled: true))
        }
    }

    /// Records one failure for each time that the schedule waits for a primary. The backup stays due.
    private mutating func noteMissedBackup(
        of service: Service, _ series: BackupSeries, on keeper: String, at target: String
    ) {
        guard var record = store.volumes[keeper], let last = record[series].scheduledAt,
            let due = try? Schedule(service.spec.options.backupSchedule ?? "").next(after: last),
            !record.backups.contains(where: { $0.series == series && $0.startedAt >= due }),
            !store.tasks(ofService: service.id).contains(where: {
                $0.role == .primary && store.nodes[$0.nodeID ?? ""]?.status.state == "ready"
            })
        else { return }
        guard due + Self.electionDelay <= now else { return revisit(at: due + Self.electionDelay) }
        var result = BackupResult(startedAt: now, endedAt: now, target: target, mode: .command)
        result.error = "it was missed, because \(service.spec.name) had no primary. It is made once there is one"
        result.errorWithoutOutput = result.error
        result.series = series
        record.add(result)
        draft.put(record)
    }

    /// Calls `start` if the schedule is due. That returns false if it has to wait.
    private mutating func run(
        _ text: String?, _ time: WritableKeyPath<SeriesState, Timestamp?>, of series: BackupSeries, on name: String,
        start: (inout Workspace, TrackedVolume) -> Bool
    ) {
        guard let text, let schedule = try? Schedule(text), let volume = store.volumes[name] else { return }
        if let last = volume[series][keyPath: time], last <= now {
            guard let due = schedule.next(after: last) else { return }
            guard due <= now else { return revisit(at: due) }
            guard store.volumes.survey == nil, start(&self, volume) else { return awaitsOtherService = true }
        }
        guard var record = store.volumes[name] else { return }
        record[series][keyPath: time] = now
        draft.put(record)
        if let next = schedule.next(after: now) { revisit(at: next) }
    }

    /// A backup that cannot start is in the volume's history as a failed one.
    private mutating func startBackup(of volume: TrackedVolume, _ settings: VolumeBackupSettings) -> Bool {
        let group = VolumeGroup(of: [volume.name], in: store)
        guard isTurn(of: group, for: settings.mode.stopCause(isRequested: false)) else { return false }
        if let last = volume.backups.last, last.series == settings.series, last.endedAt <= now,
            now < last.endedAt + Self.turnDelay
        {
            revisit(at: last.endedAt + Self.turnDelay)
            return false
        }
        let new: NewVolumeOperation = newScheduledOperation()
        do { BackupPacing.begin(try new.backup(volume, in: group, settings), in: &draft) } catch {
            var result = BackupResult(startedAt: now, endedAt: now, target: settings.target, mode: settings.mode)
            (result.error, result.errorWithoutOutput) = (error.message, error.message)
            for var record in settings.mode == .command ? [volume] : group.volumes {
                record.add(result)
                draft.put(record)
            }
        }
        return true
    }

    /// It waits for the first backup, and for one under way, whose retention could remove the snapshot.
    private mutating func startVerification(
        of volume: TrackedVolume, _ service: Service, slot: Int, at target: String
    ) -> Bool {
        let isDump: Bool = service.spec.options.effectiveBackupMode == .command
        let last: BackupResult? = volume.backups(at: target).last { $0.error == nil && ($0.mode == .command) == isDump }
        guard let snapshot = last?.snapshot, store.volumes.activeOperation(on: volume.name) == nil,
            store.volumes.activeVerification(of: volume.name) == nil
        else { return false }
        let new: NewVolumeOperation = newScheduledOperation()
        let source = VolumeOperation.Restore(volume: volume.name, target: target, snapshot: snapshot)
        do { draft.put(try new.verification(of: source, VolumeVerification(of: service, slot: slot), on: nil)) } catch {
            var (record, result) = (volume, VerificationResult(time: now, target: target, snapshot: snapshot))
            (result.error, result.errorWithoutOutput) = (error.message, error.message)
            record.add(result)
            draft.put(record)
        }
        return true
    }

    private mutating func newScheduledOperation() -> NewVolumeOperation {
        NewVolumeOperation(id: Identifier.random(using: &generator), cause: "scheduled", in: store, at: now)
    }
}
