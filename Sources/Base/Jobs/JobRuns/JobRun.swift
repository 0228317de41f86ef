package import SwarmCore

/// One run of a scheduled job. Its tasks have its number as their job iteration.
package struct JobRun: Sendable, Equatable, Codable {
    package enum State: String, Sendable, Codable, CaseIterable {
        case waiting, running, succeeded, failed, skipped, missed, replaced, cancelled

        package var isFinished: Bool { self != .waiting && self != .running }
    }

    package enum Trigger: String, Sendable, Codable {
        case schedule, parents, manual, retry, alert

        /// Runs on request ignore `cron.suspend` and `cron.deadline`, and no later run takes their place.
        package var isRequested: Bool { self == .manual || self == .retry }
    }

    package let number: UInt64
    /// The same in all jobs of one run of a graph, and in their retries.
    package let scheduledAt: Timestamp
    package let trigger: Trigger
    /// Also set in the descendants and the retries of the run that the alert started.
    package let alert: AlertInput?
    package internal(set) var state = State.waiting
    package internal(set) var startedAt: Timestamp?
    package internal(set) var endedAt: Timestamp?
    package internal(set) var reason: String?
    /// The first of the earlier instants that an outage cost.
    package internal(set) var missedSince: Timestamp?
    /// Until all parents have succeeded: the lower-cased names of those that have. A parent may forget its run first.
    package internal(set) var succeededParents: [String]?
    /// The position among the job's finished runs, from 1.
    package internal(set) var finishOrder: UInt64?

    /// Whether it waits for a parent, or ended before all of them had succeeded.
    package var lacksParents: Bool { succeededParents != nil }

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
        case succeededParents = "SucceededParents"
        case finishOrder = "FinishOrder"
    }
}
