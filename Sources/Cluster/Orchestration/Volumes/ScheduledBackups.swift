import Jobs
import Store
import SwarmCore
import SwarmModel

/// Starts the backups of `backup.schedule`. Runs that were missed become one, and a run never overlaps another.
extension Workspace {
    /// Returns false if the draft is full.
    mutating func planBackups(of service: Service) -> Bool {
        let options: ServiceOptions = service.spec.options
        guard let target = options.backupTarget, let text = options.backupSchedule, let schedule = try? Schedule(text)
        else { return true }
        let settings = VolumeBackupSettings(target: target, options: options, service: service.id)
        let numbers: [Int] = slots(of: service).values.compactMap(\.newest?.slot).sorted()
        // The slot that has waited longest goes first, or a slow backup of slot 1 would leave no turn for the others.
        let turns: [(since: Timestamp, slot: Int)] = (numbers.isEmpty ? [1] : numbers).map { slot in
            let times: [Timestamp] = store.trackedVolumes(of: service, slot: slot)
                .compactMap { store.volumes[$0]?.scheduledAt }
            return (times.min() ?? .zero, slot)
        }
        for (_, slot) in turns.sorted(by: <) {
            let names: [String] = store.trackedVolumes(of: service, slot: slot)
            guard let volume = names.compactMap({ store.volumes[$0] }).first(where: \.hasData) else { continue }
            guard !draft.isFull else { return false }
            if let last = volume.scheduledAt, last <= now {
                guard let due = schedule.next(after: last) else { continue }
                guard due <= now else {
                    revisit(at: due)
                    continue
                }
                let group = VolumeGroup(of: names, in: store)
                guard store.volumes.survey == nil, isTurn(of: group) else {
                    awaitsOtherService = true
                    continue
                }
                startBackup(of: volume, in: group, settings)
            }
            for var record in names.compactMap({ store.volumes[$0] }) {
                record.scheduledAt = now
                draft.put(record)
            }
            if let next = schedule.next(after: now) { revisit(at: next) }
        }
        return true
    }

    /// A backup that cannot start is in the volume's history as a failed one.
    private mutating func startBackup(of volume: TrackedVolume, in group: VolumeGroup, _ settings: VolumeBackupSettings)
    {
        let new = NewVolumeOperation(id: Identifier.random(using: &generator), cause: "scheduled", in: store, at: now)
        do { draft.put(try new.backup(volume, in: group, settings)) } catch {
            var result = BackupResult(startedAt: now, endedAt: now, target: settings.target, mode: settings.mode)
            result.error = error.message
            var record: TrackedVolume = volume
            record.add(result)
            draft.put(record)
        }
    }
}
