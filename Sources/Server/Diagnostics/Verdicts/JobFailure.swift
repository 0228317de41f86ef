import Jobs
import SwarmCore
package import SwarmModel

/// Why a scheduled job needs attention. Its tasks do not show a timeout or a missed run.
package struct JobFailure: Sendable, Equatable {
    package let run: UInt64
    /// Otherwise the run started, and failed.
    package let isMissed: Bool
    package let reason: String?

    /// Returns nil once a retry or a run for a later time has succeeded, and for any other service.
    package init?(of service: Service) {
        let outcomes = ScheduledJob(service)?.log.runs.filter { [.succeeded, .failed, .missed].contains($0.state) }
        guard let last = outcomes?.max(by: { ($0.scheduledAt, $0.number) < ($1.scheduledAt, $1.number) }),
            last.state != .succeeded
        else { return nil }
        (run, isMissed, reason) = (last.number, last.state == .missed, last.reason)
    }
}
