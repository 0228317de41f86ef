import Jobs
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl service runs`, `trigger`, `retry` and `cancel`.
enum JobVerbs {
    private static let wait = Flag("wait", .bool, "Wait for the run to end, and fail unless it succeeds")

    static let runs = Command(
        "runs", "List the runs of a scheduled job", usage: "[OPTIONS] SERVICE", arguments: .exactly(1),
        flags: [
            ListFlags.format,
            Flag("logs", .string, "Print the logs of the run with this number, or of the \"last\" one"),
            ListFlags.noTruncation, Flag("quiet", short: "q", .bool, "Only display run numbers"),
        ]
    ) { invocation in
        let service = try await invocation.client.service(invocation.arguments[0])
        let report = try await report(on: service, invocation.client)
        if let run = invocation.flag("logs") { return try await printLogs(of: run, report, invocation) }
        let (format, now) = (invocation.flag("format"), Timestamp(nanoseconds: WallClock.nanoseconds))
        let isTable = format == nil || format == "table"
        let listing = RunListing.listing(report, now: now, truncates: isTable && !invocation.isOn("no-trunc"))
        invocation.console.write(try listing.render(format: format, quiet: invocation.isOn("quiet")))
        if isTable, !invocation.isOn("quiet") { invocation.console.print("\n" + RunListing.outlook(report, now: now)) }
    }

    static let trigger = Command(
        "trigger", "Run scheduled jobs now, and then the jobs that follow them",
        usage: "[OPTIONS] SERVICE [SERVICE...]",
        arguments: .atLeast(1), flags: [wait]
    ) { invocation in
        var services: [Service] = []
        for argument in invocation.arguments { services.append(try await invocation.client.service(argument)) }
        let others = services.dropFirst().map(\.id).joined(separator: ",")
        try await queue("trigger", services, others.isEmpty ? [:] : ["with": others], invocation)
    }

    static let retry = Command(
        "retry", "Retry a failed run of a scheduled job, and then the jobs that it held up", usage: "[OPTIONS] SERVICE",
        arguments: .exactly(1),
        flags: [Flag("run", .string, "Number of the run (default: the last failed, missed or cancelled one)"), wait]
    ) { invocation in
        let service = try await invocation.client.service(invocation.arguments[0])
        try await queue("retry", [service], invocation.flag("run").map { ["run": $0] } ?? [:], invocation)
    }

    static let cancel = Command(
        "cancel", "Cancel a run of a scheduled job, and skip the jobs that follow it", usage: "[OPTIONS] SERVICE",
        arguments: .exactly(1),
        flags: [
            Flag("all", .bool, "Cancel every run that is active or waiting"),
            Flag("run", .string, "Number of the run (default: the active one)"),
        ]
    ) { invocation in
        let service = try await invocation.client.service(invocation.arguments[0])
        var query: Query = invocation.isOn("all") ? ["all": "1"] : [:]
        if let run = invocation.flag("run") { query.append("run", run) }
        let answer = try await invocation.client.bytes(.post, "/swarmd/services/\(service.id)/cancel", query)
        let numbers: [Int64] = try JSONValue(parsing: answer)["Numbers"]?.elements.compactMap(\.integer) ?? []
        for number in numbers { invocation.console.print("\(service.spec.name): run \(number) cancelled") }
        if numbers.isEmpty { invocation.console.print("\(service.spec.name): no run is active or waiting") }
    }

    private static func queue(
        _ verb: String, _ services: [Service], _ query: Query, _ invocation: Invocation
    ) async throws {
        let client = invocation.client
        let answer = try await client.bytes(.post, "/swarmd/services/\(services[0].id)/\(verb)", query)
        let number = try JSONValue(parsing: answer)["Number"]?.integer.map { UInt64(clamping: $0) }
        let instant = try await report(on: services[0], client).runs.first { $0.number == number }?.scheduledAt
        var failures: [String] = []
        var failedTasks: [WaitSubject] = []
        let wait = Wait(invocation)
        for (index, service) in services.enumerated() {
            // Newest first, and a retry has the instant of the run that it repeats.
            func find() async throws -> JobReport.Run {
                let runs = try await report(on: service, client).runs
                guard let run = runs.first(where: { $0.scheduledAt == instant }) else {
                    throw CommandFailure("the run of \(service.spec.name) has left its history: raise cron.history")
                }
                return run
            }
            var run = try await Outage.outlast(invocation.console, find)
            try await wait.until {
                guard invocation.isOn("wait") else { return nil }
                run = try await find()
                guard run.endedAt == nil else { return nil }
                let lines = failures + ["\(service.spec.name): run \(run.number) has not ended: "]
                // This run may wait for that of a job that is named later.
                let open: [WaitSubject] = services[index...].map { .service($0.id) }
                return Wait.Pending(subjects: open) { lines.joined(separator: "\n") + $0 }
            }
            let line = "\(service.spec.name): run \(run.number) \(run.state)" + RunListing.suffix(run.reason)
            if run.endedAt == nil || run.state == "succeeded" {
                invocation.console.print(line.printable)
            } else {
                failures.append(line.printable)
                failedTasks += run.tasks.reversed().map { .task(id: $0) }
            }
        }
        guard failures.isEmpty else {
            throw await wait.watch.failure(failures.joined(separator: "\n"), about: failedTasks)
        }
    }

    private static func printLogs(of number: String, _ report: JobReport, _ invocation: Invocation) async throws {
        guard let run = report.runs.first(where: { number == "last" ? $0.startedAt != nil : "\($0.number)" == number })
        else {
            let missing = number == "last" ? "run that has started" : "run \(number)"
            throw CommandFailure("job \(report.name) has no \(missing): see `service runs \(report.name)`")
        }
        guard !run.tasks.isEmpty else {
            throw CommandFailure("run \(run.number) of job \(report.name) has no tasks, and so no logs")
        }
        var isComplete = true
        for id in run.tasks {
            let hasTerminal = try await invocation.client.task(id).spec.containerSpec?.tty ?? false
            let relay = LogRelay(
                writer: TaskLogWriter(names: TaskNames(), flags: invocation.flags), isRaw: true,
                console: invocation.console)
            let stream = try await invocation.client.stream(.get, "/tasks/\(id)/logs", ["stdout": "1", "stderr": "1"])
            if try await !relay.run(stream, hasTerminal: hasTerminal) { isComplete = false }
        }
        if !isComplete { throw CommandFailure("") }
    }

    private static func report(on service: Service, _ client: EngineClient) async throws -> JobReport {
        try await client.get("/swarmd/services/\(service.id)/runs")
    }
}
