import SwarmCore
import SwarmModel
import Testing

@testable import VolumeEngines

@Suite struct SnapshotOrderTests {
    private static let start = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    /// In days: right, a year ahead, a year behind, and 1970.
    private static let errors: [Int] = [0, 0, 0, 365, -365, -20_800]

    private func snapshot(day: Int, error: Int, after all: [ResticSnapshot]?) -> ResticSnapshot {
        let time: Timestamp = Self.start + .seconds((day + error) * 86_400 + day)
        return ResticSnapshot(
            id: String(day), time: time, host: "a", tags: all.map { SnapshotOrder.tags(after: $0, at: time) } ?? [])
    }

    @Test(arguments: 1...40 as ClosedRange<UInt64>)
    func `the last backup is the latest and the oldest go, whatever the clocks have said`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        func error() -> Int { Self.errors.randomElement(using: &generator) ?? 0 }
        // An earlier release has made the first ones.
        var all: [ResticSnapshot] = (0..<3).map { snapshot(day: $0, error: error(), after: nil) }
        let rule = RetentionRule(subject: [], series: [], host: "a", keep: try #require(BackupRetention("3,4d")))
        for day in 3..<15 {
            all.append(snapshot(day: day, error: error(), after: all))
            let expired: [ResticSnapshot] = rule.expired(among: all.reversed(), sparing: [])
            all.removeAll(where: expired.contains)
            let ids: [String] = ResticSnapshot.complete(all.reversed()).map(\.id)
            let expected: [String] = (max(3, day - 3)...day).map { String($0) }
            #expect(ids.count == 4 && Array(ids.suffix(expected.count)) == expected)
        }
    }

    @Test func `a later snapshot of an earlier release is the latest`() {
        var all: [ResticSnapshot] = [snapshot(day: 0, error: 365, after: nil)]
        all.append(snapshot(day: 1, error: 0, after: all))
        all.append(snapshot(day: 2, error: 0, after: nil))
        #expect(SnapshotOrder.sorted(all.reversed()).map(\.id) == ["0", "1", "2"])
        #expect(all.map { SnapshotOrder.warning(aboutLatest: $0, at: all[2].time) != nil } == [true, false, false])
    }

    @Test func `merging keeps the order of each list`() {
        let merged: [Int64] = SnapshotOrder.merged([1, 99, 3, 6], [2, 5]) { Timestamp(nanoseconds: $0) }
        #expect(merged.filter { [1, 99, 3, 6].contains($0) } == [1, 99, 3, 6] && merged.suffix(3) == [3, 5, 6])
    }
}
