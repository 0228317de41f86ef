package import SwarmCore
package import SwarmModel

/// A service with its run log unpacked.
package struct ScheduledJob: Sendable {
    /// A run's failed task is replaced so often if the restart policy sets no limit.
    package static let defaultRetries = 3
    package static let maximumRetries = 100

    package internal(set) var service: Service
    package var log: RunLog
    /// Fields that a newer release wrote into the log.
    private var unknownFields = UnknownFields()

    /// Returns nil for any other service.
    package init?(_ service: Service) {
        guard let decoded = try? service.runLog?.decode(RunLog.self) else { return nil }
        (self.service, log, unknownFields) = (service, decoded.value, decoded.unknown)
    }

    init(_ service: Service, log: RunLog) { (self.service, self.log) = (service, log) }

    package var name: String { service.spec.name }
    package var options: ServiceOptions { service.spec.options }

    /// How often a run replaces the failed task of one slot.
    package var retries: Int {
        let template = service.spec.taskTemplate
        guard template.restartCondition != "none" else { return 0 }
        let limit = Int(clamping: template.restartMaxAttempts)
        return limit == 0 ? Self.defaultRetries : min(limit, Self.maximumRetries)
    }

    /// Nil for a job that only its parents or alerts start.
    var schedule: Schedule? { options.cronSchedule.flatMap { try? Schedule($0, in: log.zone ?? .utc) } }

    package var nextRun: Timestamp? { options.cronSuspend ? nil : schedule.flatMap(log.cursor.next(of:)) }

    /// The service with the log as it is now.
    package func packed() throws(SwarmError) -> Service {
        var service = service
        service.runLog = try PackedValue(log, with: unknownFields)
        return service
    }

    /// Whether only runs have changed the service since that version. Clients cannot know of those writes.
    package func hasSameSpec(asVersion version: UInt64) -> Bool {
        version > log.specIndex && version <= service.version.index
    }

    /// Makes sure that instants which are due now never run.
    package mutating func skipMissedRuns(at now: Timestamp) { log.cursor.skip(to: now) }
}
