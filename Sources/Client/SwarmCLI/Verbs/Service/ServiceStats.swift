import SwarmClient
package import SwarmCore
import SwarmModel

/// `swarmctl service stats`.
package enum ServiceStats {
    /// A task's statistics as the daemon sent them, or why there are none.
    package struct Reading: Sendable {
        package var task: RunningTask
        package var result: Result<JSONValue, CommandFailure>

        package init(_ task: RunningTask, _ result: Result<JSONValue, CommandFailure>) {
            (self.task, self.result) = (task, result)
        }
    }

    private static let interval: Duration = .seconds(1)
    /// The HTTP client has this many connections.
    private static let concurrentRequests = 8
    private static let figures = ["CPUPerc", "MemUsage", "MemPerc", "NetIO", "BlockIO", "PIDs"]

    static let command = Command(
        "stats", "Display the resource usage of services' tasks on all nodes", usage: "[OPTIONS] [SERVICE[.SLOT]...]",
        arguments: .any,
        flags: [
            ListFlags.format, Flag("no-stream", .bool, "Print one table and exit"), ListFlags.noTruncation,
        ]
    ) { invocation in
        let (client, console) = (invocation.client, invocation.console)
        var previous = try await read(tasks(invocation), client)
        while true {
            try await Task.sleep(for: interval)
            let readings = try await read(tasks(invocation), client)
            let table = try listing(readings, previous: previous, truncates: !invocation.isOn("no-trunc"))
                .render(format: invocation.flag("format"))
            let problems = readings.compactMap { reading -> String? in
                guard case .failure(let failure) = reading.result else { return nil }
                return "\(reading.task.name): \(failure.message)"
            }.joined(separator: "\n")
            if console.isTerminal && !invocation.isOn("no-stream") { console.write(Drawing.clearScreen) }
            console.write(table)
            console.flush()
            if invocation.isOn("no-stream") {
                guard problems.isEmpty else { throw CommandFailure(problems) }
                return
            }
            if !problems.isEmpty { console.complain(problems) }
            previous = readings
        }
    }

    /// Looks the tasks up again for each table, so that it follows scaling and updates.
    private static func tasks(_ invocation: Invocation) async throws -> [RunningTask] {
        let client = invocation.client
        var found: [RunningTask] = []
        if invocation.arguments.isEmpty {
            let (tasks, nodes) = (
                Dictionary(grouping: try await client.tasks(), by: \.serviceID), try await client.nodes()
            )
            for service in try await client.services().sorted(by: { $0.spec.name < $1.spec.name }) {
                found += ServiceTasks(service.id).select(
                    from: tasks[service.id] ?? [], of: service.spec.name, nodes: nodes)
            }
        }
        for argument in invocation.arguments {
            let selection = ServiceTasks(argument)
            let tasks = try await selection.all(client)
            if tasks.isEmpty, argument.contains("."), invocation.isOn("no-stream") { throw selection.noTask }
            found += tasks
        }
        return found.withoutRepeats(by: \.taskID)
    }

    /// Leaves out a task whose container was removed in the meantime.
    private static func read(_ tasks: [RunningTask], _ client: EngineClient) async throws -> [Reading] {
        try await tasks.concurrentMap(limit: concurrentRequests) { await read($0, client) }.compactMap(\.self)
    }

    private static func read(_ task: RunningTask, _ client: EngineClient) async -> Reading? {
        do throws(SwarmError) {
            let path = "/containers/\(task.containerID)/stats"
            return Reading(task, .success(try await client.json(path, ["stream": "0", "one-shot": "1"])))
        } catch { return error.code == .notFound ? nil : Reading(task, .failure(CommandFailure(error.message))) }
    }

    /// The CPU share is that since the previous reading. A figure that is not known is `--`.
    package static func listing(_ readings: [Reading], previous: [Reading], truncates: Bool) -> Listing {
        var earlier: [String: JSONValue] = [:]
        for reading in previous { earlier[reading.task.taskID] = (try? reading.result.get())?["cpu_stats"] }
        let usage = readings.map { reading in
            let members = ((try? reading.result.get())?.members ?? []).filter { $0.key != "precpu_stats" }
            let before = JSONMember("precpu_stats", earlier[reading.task.taskID] ?? .null)
            return ContainerUse(.object(members + [before]), asked: reading.task.containerID)
        }
        var listing = ContainerUse.listing(usage, truncates: truncates)
        listing.columns.removeAll { $0.key == "ID" }
        listing.columns += [Column("ID", "ID"), Column("Node", "NODE")]
        listing.shown = ["ID", "Name", "Node"] + figures
        for (index, reading) in readings.enumerated() {
            let task = reading.task
            listing.rows[index]["ID"] = .string(truncates ? task.taskID.shortID : task.taskID)
            listing.rows[index]["Name"] = .string(task.name)
            listing.rows[index]["Node"] = .string(task.hostname)
            if earlier[task.taskID] == nil { listing.rows[index]["CPUPerc"] = "--" }
            if case .failure = reading.result { for key in figures { listing.rows[index][key] = "--" } }
        }
        return listing
    }
}
