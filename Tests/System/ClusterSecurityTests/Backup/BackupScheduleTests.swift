import ClusterSecurity
import FoundationEssentials
import SwarmCore
import Testing

@Suite struct BackupScheduleTests {
    private let start = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    private let hour = Duration.seconds(3600)

    @Test func `a backup is due without one, after the interval, and after the root CA changes`() {
        #expect(BackupSchedule(interval: hour, newest: nil, rootEpoch: 0).isDue(at: start, rootEpoch: 0))
        var schedule = BackupSchedule(interval: hour, newest: start, rootEpoch: 0)
        #expect(!schedule.isDue(at: start + hour / 2, rootEpoch: 0))
        #expect(schedule.isDue(at: start + hour, rootEpoch: 0))
        #expect(schedule.isDue(at: start + .seconds(1), rootEpoch: 1))
        schedule.succeeded(at: start + .seconds(1), rootEpoch: 1)
        #expect(!schedule.isDue(at: start + .seconds(2), rootEpoch: 1))
    }

    @Test func `a failure is retried after a minute, and a clock that is set back delays nothing`() {
        var schedule = BackupSchedule(interval: hour, newest: start + hour * 1000, rootEpoch: 0)
        #expect(schedule.isDue(at: start, rootEpoch: 0))
        schedule.failed(at: start)
        #expect(!schedule.isDue(at: start + .seconds(59), rootEpoch: 0))
        #expect(schedule.isDue(at: start + .seconds(60), rootEpoch: 0))
    }

    @Test func `pruning keeps the latest backup and touches no other swarm's files`() throws {
        let path = FileManager.default.temporaryDirectory.path + "/backup-test-\(UUID())"
        defer { try? FileManager.default.removeItem(atPath: path) }
        let directory = BackupDirectory(path: path, clusterID: "c1")
        let times = (0..<4).map { start + hour * $0 }
        let paths = try times.map { try directory.add([1, 2, 3], takenAt: $0) }
        #expect(paths[0] == path + "/swarm-c1-20270115T080000Z.backup")
        #expect(try FileManager.default.attributesOfItem(atPath: paths[0])[.posixPermissions] as? UInt == 0o600)
        let foreign = [try BackupDirectory(path: path, clusterID: "c2").add([4], takenAt: start), paths[0] + ".copy"]
        let draft = paths[0] + ".new"
        for file in [foreign[1], draft] { try Data([5]).write(to: URL(filePath: file)) }

        try directory.prune(keeping: 3, latest: times[3])
        #expect(directory.times == Array(times[1...]))
        #expect(!FileManager.default.fileExists(atPath: draft))
        // The clock was set back before this backup.
        _ = try directory.add([6], takenAt: start)
        try directory.prune(keeping: 2, latest: start)
        #expect(directory.times == [start, times[3]])
        #expect(foreign.allSatisfy { FileManager.default.fileExists(atPath: $0) })
    }
}
