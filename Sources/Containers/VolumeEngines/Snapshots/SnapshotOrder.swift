package import SwarmCore
import SwarmModel

/// The order in which a repository's snapshots were made. Their dates do not tell, because a clock can be wrong.
///
/// Each new snapshot gets a sequence number. Snapshots that lack one take their place by their date. A new
/// snapshot names those of them that are dated after it, and so comes after them all the same.
package enum SnapshotOrder {
    /// Clocks of nodes may differ by this much without a warning.
    private static let tolerance: Duration = .seconds(3600)

    /// The tags of a snapshot that is made at `now`, when the repository has `all`.
    package static func tags(after all: [ResticSnapshot], at now: Timestamp) -> [String] {
        let last: Int64 = all.compactMap(\.sequence).max() ?? 0
        let ahead: [Int64] = all.filter { $0.sequence == nil && $0.time > now }.map(\.time.seconds)
        let number: String = ResticSnapshot.tag("sequence", String(last.saturatingAdd(1)))
        guard let first = ahead.min(), let end = ahead.max() else { return [number] }
        return [number, ResticSnapshot.tag("after", "\(first)_\(end)")]
    }

    /// Snapshots of one repository, oldest first.
    package static func sorted(_ all: [ResticSnapshot]) -> [ResticSnapshot] {
        let byDate: [(number: Int64?, snapshot: ResticSnapshot)] =
            all.sorted { ($0.time, $0.id) < ($1.time, $1.id) }.map { ($0.sequence, $0) }
        // Sorting is stable.
        let numbered: [ResticSnapshot] =
            byDate.filter { $0.number != nil }.sorted { $0.number ?? 0 < $1.number ?? 0 }.map(\.snapshot)
        var (positions, limits): ([String: Int], [ClosedRange<Int64>: Int]) = ([:], [:])
        for (position, snapshot) in numbered.enumerated().reversed() {
            positions[snapshot.id] = position
            if let range = snapshot.predecessorDates { limits[range] = position }
        }
        // One without a number follows the last numbered one that has an earlier date, and does not name it.
        var (gaps, next): ([[ResticSnapshot]], Int) = (Array(repeating: [], count: numbered.count + 1), 0)
        for (number, snapshot) in byDate {
            if number != nil {
                next = max(next, (positions[snapshot.id] ?? 0) + 1)
            } else {
                let limit: Int = limits.filter { $0.key.contains(snapshot.time.seconds) }.values.min() ?? next
                let before: Int? = numbered[..<min(next, limit)].lastIndex { $0.time <= snapshot.time }
                gaps[before.map { $0 + 1 } ?? 0].append(snapshot)
            }
        }
        return zip(gaps, numbered).flatMap { $0 + [$1] } + gaps[numbered.count]
    }

    /// Merges two lists that are oldest first by their dates, and keeps the order within each.
    package static func merged<Item>(_ left: [Item], _ right: [Item], by time: (Item) -> Timestamp) -> [Item] {
        var (left, right, newest): ([Item], [Item], [Item]) = (left, right, [])
        while let one = left.last, let other = right.last {
            newest.append(time(one) > time(other) ? left.removeLast() : right.removeLast())
        }
        return left + right + newest.reversed()
    }

    /// Nil unless the snapshot that was taken for the latest is dated in the future.
    package static func warning(aboutLatest snapshot: ResticSnapshot, at now: Timestamp) -> String? {
        guard snapshot.time > now + tolerance else { return nil }
        return "snapshot \(snapshot.id.prefix(8)) is dated in the future, at \(snapshot.time.inWholeSeconds), so a "
            + "clock is or was wrong. If it is not the last backup, choose another with --snapshot; "
            + "'swarmctl volume backups \(snapshot.volume ?? "VOLUME")' lists them"
    }
}

extension ResticSnapshot {
    fileprivate var sequence: Int64? { value("sequence").flatMap { Int64($0) } }

    /// In seconds. The snapshots without a number that have these dates were made before this one.
    fileprivate var predecessorDates: ClosedRange<Int64>? {
        let ends: [Int64] = value("after")?.split(separator: "_").compactMap { Int64($0) } ?? []
        return ends.count == 2 && ends[0] <= ends[1] ? ends[0]...ends[1] : nil
    }
}
