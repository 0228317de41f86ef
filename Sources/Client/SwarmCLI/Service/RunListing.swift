import Jobs
import SwarmClient
import SwarmCore

/// The output of `service runs`.
enum RunListing {
    private static let maximumReasonLength = 60

    static func listing(_ report: JobReport, now: Timestamp, truncates: Bool) -> Listing {
        let alert: [String] = report.runs.contains { $0.alert != nil } ? ["Alert"] : []
        var listing = Listing(
            columns: [
                Column("Run", "RUN"), Column("ScheduledAt", "SCHEDULED"), Column("Trigger", "TRIGGER"),
                Column("Status", "STATUS"), Column("StartedAt", "STARTED AT"), Column("EndedAt", "ENDED AT"),
                Column("Duration", "DURATION"), Column("Tasks", "TASKS"), Column("Reason", "REASON"),
                Column("Alert", "ALERT"),
            ], shown: ["Run", "ScheduledAt", "Trigger"] + alert + ["Status", "Duration", "Reason"], quietKey: "Run")
        listing.rows = report.runs.map { run in
            let reason = line(run.reason ?? run.missedSince.map { "the runs since \($0) were missed" } ?? "")
            let time = truncates ? Timestamp(nanoseconds: run.scheduledAt.seconds * 1_000_000_000) : run.scheduledAt
            return [
                "Run": .integer(Int(clamping: run.number)), "ScheduledAt": .string(time.description),
                "Trigger": .string(run.trigger), "Status": .string(run.state), "Alert": .string(line(run.alert ?? "")),
                "StartedAt": .string(run.startedAt?.description ?? ""),
                "EndedAt": .string(run.endedAt?.description ?? ""),
                "Duration": .string(run.startedAt.map { duration((run.endedAt ?? now) - $0) } ?? ""),
                "Tasks": .string(run.tasks.joined(separator: ",")),
                "Reason": .string(truncates ? reason.ellipsis(maximumReasonLength) : reason),
            ]
        }
        return listing
    }

    /// The line below the table.
    static func outlook(_ report: JobReport, now: Timestamp) -> String {
        if let problem = report.problem { return "Next run: none, because \(problem)" }
        if report.isSuspended { return "Next run: none, because the job is suspended" }
        if report.nextRun == nil, report.after.isEmpty { return "Next run: when an alert fires" }
        guard let next = report.nextRun else { return "Next run: after \(report.after.joined(separator: ", "))" }
        return "Next run: \(next), in \(duration(next - now)) (\(line(report.schedule ?? "")), \(report.timeZone))"
    }

    static func suffix(_ reason: String?) -> String { reason.map { ": " + line($0) } ?? "" }

    private static func line(_ text: String) -> String {
        String(text.map { $0.unicodeScalars.contains { $0.properties.generalCategory == .control } ? " " : $0 })
    }

    /// In tenths of a second below a minute, and in seconds above.
    private static func duration(_ duration: Duration) -> String {
        let unit: Int64 = duration < .seconds(60) ? 100_000_000 : 1_000_000_000
        return GoDuration.format(max(0, duration.wholeNanoseconds) / unit * unit)
    }
}
