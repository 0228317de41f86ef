import SwarmCore
package import SwarmModel

/// Decides which snapshots of one series go. restic's own policy would count incomplete snapshots, and both snapshots
/// of a phase that was repeated.
package struct RetentionRule: Sendable {
    /// The tags of what was saved, such as a volume.
    let subject: [String]
    let series: [String]
    private let host: String
    /// Nil keeps none.
    private let keep: BackupRetention?
    /// Extra backups with this mark take the place of no other snapshot.
    private var extraMark: String?

    package init(subject: [String], series: [String], host: String, keep: BackupRetention) {
        (self.subject, self.series, self.host, self.keep) = (subject, series, host, keep)
    }

    package init(
        volume: String, _ series: BackupSeries, host: String, keep: BackupRetention, extras: ExtraBackups? = nil
    ) {
        self.init(
            subject: ResticSnapshot.tags(volume: volume), series: ResticSnapshot.tags(of: series), host: host,
            keep: keep)
        extraMark = extras?.mark
    }

    /// Removes the first passes of backups without staging.
    package init(preliminariesOf volume: String, host: String) {
        (subject, series, self.host, keep) = (ResticSnapshot.preliminaryTags(volume: volume), [], host, nil)
    }

    /// `all` may have any snapshots of the repository. `spared` has prefixes of IDs that stay, with their whole
    /// backups.
    package func expired(among all: [ResticSnapshot], sparing spared: [String]) -> [ResticSnapshot] {
        let own: [ResticSnapshot] = all.filter { $0.host == host && subject.allSatisfy($0.tags.contains) }
        guard let keep else { return own }
        let members: Set<String> = Set(own.filter { series.allSatisfy($0.tags.contains) }.map(\.id))
        let complete: [ResticSnapshot] = ResticSnapshot.complete(all).filter { members.contains($0.id) }
        let named: [ResticSnapshot] = all.filter { spared.contains(where: $0.id.hasPrefix) }
        var operations: Set<String> = []
        let counted: [ResticSnapshot] = complete.reversed().filter { operations.insert($0.operation ?? $0.id).inserted }
        var kept: Set<String> = Set((named + complete.filter { $0.isPinned == true }).map(\.id))
        kept.formUnion(counted.filter { $0.operation.map(named.compactMap(\.operation).contains) == true }.map(\.id))
        // After an empty start or a restore, the last snapshot of the former data may be all that is left of it. And a
        // dump does not stand in for a copy of the files.
        for list in [counted] + (extraMark.map { mark in [counted.filter { $0.extraMark != mark }] } ?? []) {
            var kinds: Set<String> = []
            for snapshot in list where kinds.insert("\(snapshot.isDump) \(snapshot.history ?? "")").inserted {
                kept.insert(snapshot.id)
            }
            for (period, count) in keep.counts {
                var periods: Set<Int64> = []
                kept.formUnion(list.filter { periods.insert($0.number(of: period)).inserted }.prefix(count).map(\.id))
            }
        }
        kept.formUnion(Self.dumpsBeforeShrinking(among: counted))
        // A marker goes only after the snapshot that it rejects, because a removal can be interrupted.
        let ids: Set<String> = Set(all.map(\.id))
        return own.filter { snapshot in
            snapshot.rejects.map { !ids.contains($0) } ?? (members.contains(snapshot.id) && !kept.contains(snapshot.id))
        }
    }

    /// A dump that is a tenth of an earlier one may have failed unnoticed, so the last larger one stays with it.
    private static func dumpsBeforeShrinking(among newestFirst: [ResticSnapshot]) -> [String] {
        var smallest = Int64.max
        var ids: [String] = []
        for snapshot in newestFirst {
            guard let bytes = snapshot.dumpBytes else { continue }
            let isLarger = bytes / 10 >= smallest
            if isLarger { ids.append(snapshot.id) }
            smallest = isLarger ? bytes : min(smallest, bytes)
        }
        return ids
    }
}

extension ResticSnapshot {
    /// In UTC. A week begins on Monday, and 1970 began on a Thursday.
    fileprivate func number(of period: BackupRetention.Period) -> Int64 {
        let day: Int64 = time.seconds.floorDivided(by: 86_400)
        let date = CivilDate.date(days: Int(day))
        switch period {
        case .last: return time.nanoseconds
        case .hourly: return time.seconds.floorDivided(by: 3600)
        case .daily: return day
        case .weekly: return (day + 3).floorDivided(by: 7)
        case .monthly: return Int64(date.year * 12 + date.month)
        case .yearly: return Int64(date.year)
        }
    }
}
