import Foundation
import SwarmCore
import Testing

@testable import Jobs

func time(_ text: String) -> Timestamp { Timestamp(text) ?? .zero }

func zoneFile(_ name: String) throws -> [UInt8] {
    Array(try #require(FileManager.default.contents(atPath: "/usr/share/zoneinfo/" + name), "install tzdata"))
}

func zone(_ name: String) throws -> ZoneRules {
    try ZoneFile.rules(named: name, in: zoneFile(name), now: time("2024-01-01T00:00:00Z"))
}

@Suite struct ScheduleTests {
    private func next(_ text: String, in zone: ZoneRules = .utc, after start: String, _ count: Int) throws -> [String] {
        let schedule = try Schedule(text, in: zone)
        return sequence(first: time(start), next: schedule.next(after:)).dropFirst().prefix(count).map {
            String($0.description.dropLast(4))
        }
    }

    @Test(arguments: [
        ("*/20 9-10 * * MON-fri", ["2027-01-01T09:00", "2027-01-01T09:20", "2027-01-01T09:40"]),
        ("@weekly", ["2027-01-03T00:00", "2027-01-10T00:00"]),
        ("0 0 * * 7", ["2027-01-03T00:00", "2027-01-10T00:00"]),
        ("0 0 * * sat-sun", ["2027-01-02T00:00", "2027-01-03T00:00", "2027-01-09T00:00"]),
        ("0 0 5 * fri", ["2027-01-05T00:00", "2027-01-08T00:00"]),
        ("0 0 31 * ?", ["2027-01-31T00:00", "2027-03-31T00:00"]),
        ("0 0 29 feb *", ["2028-02-29T00:00", "2032-02-29T00:00"]),
        ("50/5 0 1 1 *", ["2027-01-01T00:50", "2027-01-01T00:55", "2028-01-01T00:50"]),
        ("@every 1h30m", ["2027-01-01T01:30", "2027-01-01T03:00"]),
    ])
    func `a schedule selects its instants`(text: String, expected: [String]) throws {
        #expect(try next(text, after: "2027-01-01T00:00:00Z", expected.count) == expected)
    }

    @Test(arguments: [
        ("", "needs 5"), ("* * * * * *", "@every"), ("60 * * * *", "minute field"), ("* 24 * * *", "hour field"),
        ("* * 0 * *", "day of month"), ("* * * foo *", "such as jan"), ("*/0 * * * *", "step"),
        ("5-1 * * * *", "backwards"), ("1,,2 * * * *", "not a number"), ("+1 * * * *", "not a number"),
        ("0 0 30 2 *", "never comes"), ("0 0 31 4,6 *", "never comes"), ("@reboot", "shorthands"),
        ("@every 0s", "whole seconds"), ("@every 1500ms", "whole seconds"), ("@every -5s", "whole seconds"),
        ("CRON_TZ=Asia/Tokyo 0 0 * * *", "cron.timezone"), ("99999999999999999999 * * * *", "not a number"),
    ])
    func `a malformed schedule is refused with the reason`(text: String, reason: String) {
        #expect(#expect(throws: SwarmError.self) { try Schedule(text) }?.message.contains(reason) == true)
    }

    @Test func `a fixed time runs at the end of a skipped hour, and once in a repeated hour`() throws {
        let berlin = try zone("Europe/Berlin")
        #expect(
            try next("15,30 2 * * *", in: berlin, after: "2025-03-29T12:00:00Z", 2)
                == ["2025-03-30T01:00", "2025-03-31T00:15"])
        #expect(try next("30 2 * * *", in: berlin, after: "2025-03-30T00:59:59Z", 1) == ["2025-03-30T01:00"])
        #expect(
            try next("30 2 * * *", in: berlin, after: "2025-10-25T12:00:00Z", 2)
                == ["2025-10-26T00:30", "2025-10-27T01:30"])
        #expect(try next("30 2 * * *", in: berlin, after: "2025-10-26T01:10:00Z", 1) == ["2025-10-27T01:30"])
    }

    @Test func `an hourly job keeps its pace when the clock changes`() throws {
        for day in ["2025-03-30", "2025-10-26"] {
            #expect(
                try next("30 * * * *", in: zone("Europe/Berlin"), after: "\(day)T00:00:00Z", 3)
                    == ["\(day)T00:30", "\(day)T01:30", "\(day)T02:30"])
        }
    }

    @Test func `the latest instant is the last that stepping reaches`() throws {
        var generator = SeededGenerator(seed: 3)
        for text in ["*/7 * * * *", "30 2 * * *", "@every 90s", "0 0 1,2 * *"] {
            let schedule = try Schedule(text, in: zone("America/New_York"))
            for _ in 0..<50 {
                let start = time("2025-03-01T00:00:00Z") + .seconds(Int.random(in: 0..<900_000, using: &generator))
                let end = start + .milliseconds(Int.random(in: 0..<200_000_000, using: &generator))
                let steps = sequence(first: start, next: schedule.next(after:)).dropFirst().prefix { $0 <= end }
                #expect(schedule.latest(after: start, through: end) == Array(steps).last)
            }
        }
    }
}
