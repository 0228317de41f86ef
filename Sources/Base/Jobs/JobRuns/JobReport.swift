package import SwarmCore
package import SwarmModel

/// The answer of `GET /swarmd/services/{id}/runs`.
package struct JobReport: Sendable, Equatable, Codable {
    package struct Run: Sendable, Equatable, Codable {
        package var number: UInt64
        package var scheduledAt: Timestamp
        package var trigger: String
        /// The name of the alert that is the run's input.
        package var alert: String?
        package var state: String
        package var startedAt: Timestamp?
        package var endedAt: Timestamp?
        package var reason: String?
        package var missedSince: Timestamp?
        /// Oldest first.
        package var tasks: [ObjectID]

        enum CodingKeys: String, CodingKey {
            case number = "Number"
            case scheduledAt = "ScheduledAt"
            case trigger = "Trigger"
            case alert = "Alert"
            case state = "State"
            case startedAt = "StartedAt"
            case endedAt = "EndedAt"
            case reason = "Reason"
            case missedSince = "MissedSince"
            case tasks = "Tasks"
        }
    }

    package var serviceID: ObjectID
    package var name: String
    package var stack: String?
    package var schedule: String?
    package var timeZone: String
    package var after: [String]
    /// Nil unless it does.
    package var acceptsAlerts: Bool?
    package var overlap: String
    package var isSuspended: Bool
    package var nextRun: Timestamp?
    /// Why the job cannot run.
    package var problem: String?
    /// Newest first.
    package var runs: [Run]

    package init(_ job: ScheduledJob, tasks: [SwarmTask], findService: (String) -> Service?) {
        let (spec, options) = (job.service.spec, job.options)
        (serviceID, name, stack) = (job.service.id, spec.name, spec.labels?[StackLabel.namespace])
        (schedule, timeZone, after) = (options.cronSchedule, options.cronTimezone, spec.parentJobNames)
        (overlap, isSuspended, nextRun) = (options.cronOverlap.rawValue, options.cronSuspend, job.nextRun)
        acceptsAlerts = options.cronAlerts ? true : nil
        problem = after.compactMap { JobSpecCheck.problem(withParent: $0, findService($0)?.spec) }.first
        if schedule != nil, !isSuspended, nextRun == nil {
            problem = "its time always falls into the hour that \(timeZone) skips. Choose another time"
        }
        let ordered = tasks.sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
        let byRun = Dictionary(grouping: ordered) { $0.jobIteration?.index }
        // The log keeps finished runs a little longer than asked, for the job's children.
        let shown = job.log.finishedCount - min(job.log.finishedCount, UInt64(options.cronHistory))
        runs = job.log.runs.reversed().filter { $0.finishOrder ?? .max > shown }.map { run in
            Run(
                number: run.number, scheduledAt: run.scheduledAt, trigger: run.trigger.rawValue,
                alert: run.alert?.name, state: run.state.rawValue, startedAt: run.startedAt, endedAt: run.endedAt,
                reason: run.reason, missedSince: run.missedSince, tasks: byRun[run.number]?.map(\.id) ?? [])
        }
    }

    enum CodingKeys: String, CodingKey {
        case serviceID = "ServiceID"
        case name = "Name"
        case stack = "Stack"
        case schedule = "Schedule"
        case timeZone = "TimeZone"
        case after = "After"
        case acceptsAlerts = "Alerts"
        case overlap = "Overlap"
        case isSuspended = "Suspended"
        case nextRun = "NextRun"
        case problem = "Problem"
        case runs = "Runs"
    }
}

/// The runs that a notification has queued, or that a request has cancelled.
package struct AffectedRuns: Sendable, Codable {
    package var numbers: [UInt64]

    package init(numbers: [UInt64]) { self.numbers = numbers }

    enum CodingKeys: String, CodingKey { case numbers = "Numbers" }
}

/// The answer to a trigger or a retry.
package struct QueuedRun: Sendable, Codable {
    package var number: UInt64

    package init(number: UInt64) { self.number = number }

    enum CodingKeys: String, CodingKey { case number = "Number" }
}
