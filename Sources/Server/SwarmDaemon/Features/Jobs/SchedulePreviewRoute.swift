import EngineHTTP
import Jobs
import NIOHTTP1
import SwarmCore
import SwarmModel

/// `GET /swarmd/schedule`: the next instants of a schedule, by this node's time zone files.
enum SchedulePreviewRoute {
    private static let maximumCount = 100

    static func add(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/schedule", access: .viewer, stacks: .shared) { request in
            let (text, name) = (request.value("schedule") ?? "", request.value("timezone") ?? ZoneRules.utc.name)
            guard let count = Int(request.value("count") ?? "5"), (1...maximumCount).contains(count) else {
                throw SwarmError(.invalidArgument, "invalid count: use a number from 1 to \(maximumCount)")
            }
            guard let start = request.value("after").map({ Timestamp($0) }) ?? api.now(), start.seconds >= 0 else {
                throw SwarmError(.invalidArgument, "invalid value for after: use a time such as 2030-01-31T12:00:00Z")
            }
            guard let zone = try ZoneDatabase.rules(named: name, now: start) else { throw JobEdit.unknownZone(name) }
            let schedule: Schedule
            do throws(SwarmError) { schedule = try Schedule(text, in: zone) } catch {
                throw JobSpecCheck.invalid(value: text, of: "schedule", error.message)
            }
            let times = sequence(first: start, next: schedule.next(after:)).dropFirst().prefix(count)
            return try .report(["Next": Array(times)])
        }
    }
}
