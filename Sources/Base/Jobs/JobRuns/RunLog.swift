package import SwarmCore

/// The state of a scheduled job. It is part of the service, so one write both records a run and advances the schedule.
package struct RunLog: Sendable, Equatable, Codable {
    /// Runs that wait for their parents, and again runs on request that wait for their turn.
    package static let maximumWaiting = 10
    /// Runs that wait with an alert.
    package static let maximumWaitingAlerts = 100

    /// By number.
    package private(set) var runs: [JobRun] = []
    package private(set) var lastNumber: UInt64
    package private(set) var lastSuccess: Timestamp?
    /// How many runs have ended in each state.
    private var totals: [String: UInt64] = [:]
    var cursor: ScheduleCursor
    /// Nil is UTC.
    var zone: ZoneRules?
    /// By a parent's ID, how many of its finished runs this job has acted on.
    package internal(set) var seenOfParents: [String: UInt64] = [:]
    /// Every version of the service above this index has the present specification.
    var specIndex: UInt64 = 0
    /// Nil before the first alert.
    var firings: FiringHistory?

    init(lastNumber: UInt64, at now: Timestamp) { (self.lastNumber, cursor) = (lastNumber, ScheduleCursor(at: now)) }

    var finishedCount: UInt64 { totals.values.reduce(0, +) }

    package func total(_ state: JobRun.State) -> UInt64 { totals[state.rawValue] ?? 0 }
    package func runs(_ state: JobRun.State) -> [JobRun] { runs.filter { $0.state == state } }
    /// The last attempt for that instant.
    package func run(scheduledAt instant: Timestamp) -> JobRun? { runs.last { $0.scheduledAt == instant } }
    package var lastFinished: JobRun? { finished(after: 0).last }

    /// In the order in which they ended.
    func finished(after count: UInt64) -> [JobRun] {
        runs.filter { $0.finishOrder ?? 0 > count }.sorted { $0.finishOrder ?? 0 < $1.finishOrder ?? 0 }
    }

    /// Returns the number of the new run, which waits.
    mutating func add(_ trigger: JobRun.Trigger, scheduledAt: Timestamp, alert: AlertInput? = nil) -> UInt64 {
        lastNumber += 1
        runs.append(JobRun(number: lastNumber, scheduledAt: scheduledAt, trigger: trigger, alert: alert))
        return lastNumber
    }

    mutating func change(_ number: UInt64, _ body: (inout JobRun) -> Void) {
        if let index = runs.firstIndex(where: { $0.number == number }) { body(&runs[index]) }
    }

    package mutating func finish(_ number: UInt64, as state: JobRun.State, _ reason: String?, at now: Timestamp) {
        totals[state.rawValue, default: 0] += 1
        if state == .succeeded { lastSuccess = now }
        let order = finishedCount
        change(number) { run in
            (run.state, run.endedAt, run.finishOrder) = (state, max(now, run.startedAt ?? now), order)
            run.reason = reason.map { String($0.prefix(300)) }
        }
    }

    /// A success that is dated in the future would hide every failure until then from an alert on its age.
    mutating func takeBackLastSuccess(to now: Timestamp) {
        if let date = lastSuccess, date > now + SteadyClock.tolerance, !now.isUnset(given: date) { lastSuccess = now }
    }

    /// Removes the runs that were among the first so many to end.
    mutating func removeFinished(through count: UInt64, keeping kept: Set<UInt64>) {
        runs.removeAll { $0.finishOrder ?? .max <= count && !kept.contains($0.number) }
    }

    enum CodingKeys: String, CodingKey {
        case runs = "Runs"
        case lastNumber = "LastNumber"
        case lastSuccess = "LastSuccess"
        case totals = "Totals"
        case cursor = "Cursor"
        case zone = "Zone"
        case seenOfParents = "SeenOfParents"
        case specIndex = "SpecIndex"
        case firings = "Firings"
    }
}
