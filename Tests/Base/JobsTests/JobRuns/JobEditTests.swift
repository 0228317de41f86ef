import Foundation
import SwarmCore
import SwarmModel
import Testing

@testable import Jobs

@Suite struct JobEditTests {
    private let now = Timestamp("2027-01-01T00:00:00Z") ?? .zero

    /// The rules of `file`, as a manager whose database has that release would offer them for Europe/Berlin.
    private func edit(_ file: String, release: String) throws -> JobEdit {
        let bytes = Array(try #require(FileManager.default.contents(atPath: "/usr/share/zoneinfo/" + file)))
        var rules = try ZoneFile.rules(named: "Europe/Berlin", in: bytes, now: now)
        rules.release = release
        return JobEdit(at: now, index: 1, zone: try PackedValue(rules))
    }

    @Test func `a job keeps its zone's rules until a manager offers newer ones`() throws {
        let labels = ["com.swarmd.cron.schedule": "0 12 * * *", "com.swarmd.cron.timezone": "Europe/Berlin"]
        let spec = ServiceSpec(name: "j", labels: labels, mode: ServiceMode(replicatedJob: ReplicatedJobMode()))
        let (service, withoutFiles) = (Service(id: "j", spec: spec), JobEdit(at: now, index: 1, zone: nil))
        #expect(throws: SwarmError.self) { try withoutFiles.job(service, replacing: nil) { _ in nil } }
        let stored = try edit("Europe/Berlin", release: "2026b").job(service, replacing: nil) { _ in nil }.packed()
        for older in [withoutFiles, try edit("Asia/Tokyo", release: "2026a")] {
            var job = try older.job(stored, replacing: stored) { _ in nil }
            #expect(!older.refreshZone(of: &job))
            #expect(job.nextRun == now + .seconds(11 * 3600))
        }
        var job = try #require(ScheduledJob(stored))
        let (same, newer) = (try edit("Europe/Berlin", release: "2027a"), try edit("Asia/Tokyo", release: "2027a"))
        #expect(!same.refreshZone(of: &job))
        #expect(newer.refreshZone(of: &job))
        #expect(job.nextRun == now + .seconds(3 * 3600))
    }
}
