package import Jobs
import Store
package import SwarmCore
package import SwarmModel

/// A ``LeaderCommand`` about the runs of scheduled jobs.
package struct JobCommand: ResourcePayload {
    package enum Action: String, Sendable, Codable {
        case trigger
        case retry
        case cancel
        case alert
        /// Takes the time zone rules that come with the request, if they are newer.
        case refreshZone = "refresh-zone"
    }

    package static let kind = "job-command"
    package static let maximumServices = 32

    package var action: Action
    package var serviceIDs: [ObjectID]
    /// The run to retry or cancel; nil lets `JobEdit` choose.
    package var run: UInt64?
    package var cancelsAll: Bool?
    package var alerts: [Alert]?

    package init(_ action: Action, serviceIDs: [ObjectID], run: UInt64? = nil) {
        (self.action, self.serviceIDs, self.run) = (action, serviceIDs, run)
    }

    package func validate() throws(SwarmError) {
        guard (1...Self.maximumServices).contains(serviceIDs.count), Set(serviceIDs).count == serviceIDs.count else {
            throw SwarmError(.invalidArgument, "name from 1 to \(Self.maximumServices) jobs, and each of them once")
        }
    }

    package static func notScheduled(_ name: String) -> SwarmError {
        SwarmError(
            .invalidArgument,
            "service \(name) is not a scheduled job: that is a job with the label \(JobSpecCheck.prefix)schedule, "
                + "\(JobSpecCheck.prefix)after or \(JobSpecCheck.prefix)alerts")
    }
}
