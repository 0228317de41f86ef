import Jobs
package import Store
import SwarmCore
package import SwarmModel

/// Decides which backups count towards a retention. A retention counts snapshots or periods with snapshots, so more
/// frequent backups would remove the earlier ones sooner, and that is an operator's decision.
package enum BackupPacing {
    /// One backup on request in this time counts, beside those of operators.
    private static let requestInterval: Duration = .seconds(24 * 3600)
    /// How many runs of two schedules are compared.
    private static let comparedRuns: Int = 64

    /// Stores a new operation, and notes for each volume of a backup whether it is an extra one.
    package static func begin(_ new: VolumeOperation, isByOperator: Bool = false, in draft: inout StoreDraft) {
        guard let series = new.backup?.series else { return draft.begin(new) }
        let (now, asked): (Timestamp, String?) = (
            new.startedAt, schedule(of: series, in: draft.store.services.named(series.service)?.spec)
        )
        var extras: [String: ExtraBackups] = [:]
        for var record in new.names.compactMap({ draft.store.volumes[$0] }) {
            var pace: BackupPace = record[series].pace ?? BackupPace()
            // An automatic rollback changes the schedule without a request.
            adoptUnlessFaster(asked, &pace)
            let counts: Bool = isByOperator || isDue(pace, of: series, at: now)
            if counts {
                (pace.countedAt, pace.heldUntil) = (now, nil)
            } else {
                pace.mark = pace.mark ?? String(new.id.prefix(12))
            }
            extras[record.name] = pace.mark.map { ExtraBackups(mark: $0, includesThis: !counts) }
            record[series].pace = pace
            draft.put(record)
        }
        var operation: VolumeOperation = new
        operation.backup?.extras = extras.isEmpty ? nil : extras
        draft.begin(operation)
    }

    /// Notes that a request creates, changes or removes a service. An operator confirms the schedule that it sets.
    package static func noteChange(
        from old: ServiceSpec?, to new: ServiceSpec?, isByOperator: Bool, in draft: inout StoreDraft
    ) {
        guard let name = (new ?? old)?.name, old?.options.backupSchedule ?? new?.options.backupSchedule != nil,
            old?.options.backupSchedule != new?.options.backupSchedule
                || old?.options.backupTarget != new?.options.backupTarget
        else { return }
        for var record in draft.store.volumes.withBackups(of: name) {
            for state in record.series ?? [] where state.series.service == name && state.series.isScheduled {
                let (former, asked): (String?, String?) = (
                    schedule(of: state.series, in: old), schedule(of: state.series, in: new)
                )
                guard former != asked, state.hasBackups else { continue }
                var pace: BackupPace = state.pace ?? BackupPace()
                (pace.schedule, pace.countedAt) = (
                    pace.schedule ?? former, pace.countedAt ?? state.scheduledAt ?? record.lastGoodBackup?.startedAt
                )
                if isByOperator, let asked { confirm(asked, &pace) } else { adoptUnlessFaster(asked, &pace) }
                record[state.series].pace = pace
            }
            draft.put(record)
        }
    }

    /// The extra backups so far count from now on.
    static func confirm(_ schedule: String, _ pace: inout BackupPace) {
        (pace.schedule, pace.heldUntil, pace.mark) = (schedule, nil, nil)
    }

    static func schedule(of series: BackupSeries, in spec: ServiceSpec?) -> String? {
        guard series.isScheduled, spec?.options.backupTarget?.lowercased() == series.target else { return nil }
        return spec?.options.backupSchedule
    }

    /// Whether two runs of the schedule can follow each other without a run of the confirmed one in between.
    static func isFaster(_ asked: String, than pace: BackupPace) -> Bool {
        guard let text = pace.schedule, text != asked, let confirmed = try? Schedule(text),
            let schedule = try? Schedule(asked), var run = schedule.next(after: pace.countedAt ?? .zero)
        else { return false }
        for _ in 0..<comparedRuns {
            guard let next = schedule.next(after: run) else { return false }
            guard let due = confirmed.next(after: run), due <= next else { return true }
            run = next
        }
        return false
    }

    /// The former schedule still decides when the next backup counts, or each shift by a minute would gain one.
    private static func adoptUnlessFaster(_ asked: String?, _ pace: inout BackupPace) {
        guard let asked, asked != pace.schedule, !isFaster(asked, than: pace) else { return }
        // A schedule that is replaced before its first run holds nothing more.
        (pace.heldUntil, pace.schedule) = (pace.heldUntil ?? nextRun(pace), asked)
    }

    private static func nextRun(_ pace: BackupPace) -> Timestamp? {
        pace.countedAt.flatMap { try? Schedule(pace.schedule ?? "").next(after: $0) }
    }

    private static func isDue(_ pace: BackupPace, of series: BackupSeries, at now: Timestamp) -> Bool {
        // A clock that was ahead must not hold the retention up.
        guard let last = pace.countedAt, last <= now else { return true }
        guard series.isScheduled else { return now - last >= requestInterval }
        return nextRun(pace).map { max($0, pace.heldUntil ?? $0) <= now } ?? (pace.schedule == nil)
    }
}
