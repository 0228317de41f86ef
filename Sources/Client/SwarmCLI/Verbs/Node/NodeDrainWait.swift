import APITypes
import Reports
import SwarmClient
import SwarmCore
package import SwarmModel

/// What `node update --wait` still waits for, from successive task lists.
package struct NodeDrainProgress: Sendable {
    /// By service: the slots that had a task on the node and have no running replacement yet.
    private var slots: [ObjectID: Set<Int>] = [:]

    package init() {}

    package var serviceIDs: [ObjectID] { slots.keys.sorted() }

    /// Notes the slots of the node's tasks, and returns the tasks that have yet to stop.
    package mutating func remaining(of tasks: [SwarmTask], on node: Node) -> [SwarmTask] {
        var remaining: [SwarmTask] = []
        for task in tasks {
            guard let service = task.serviceID, !service.isEmpty else { continue }
            let hasStopped: Bool = task.status.state.isTerminal
            // Tasks that were stopped earlier count too, so that a repeated command waits for the same replacements.
            if let slot = task.slot, slot > 0, task.jobIteration == nil, !hasStopped || task.status.state == .shutdown {
                slots[service, default: []].insert(slot)
            }
            // A node that is down reports nothing.
            if !hasStopped, node.status.state != "down" || task.desiredState < .shutdown { remaining.append(task) }
        }
        return remaining
    }

    /// Returns the newest task of each noted slot that does not run yet. `tasks` are all tasks of the service.
    package mutating func missingReplacements(of service: ObjectID, among tasks: [SwarmTask]) -> [SwarmTask] {
        let bySlot: [Int: [SwarmTask]] = Dictionary(grouping: tasks.filter { $0.desiredState != .remove }) {
            $0.slot ?? 0
        }
        let missing: [SwarmTask] = (slots[service] ?? []).sorted().compactMap { slot in
            let tasks: [SwarmTask] = bySlot[slot] ?? []
            let isDone: Bool = tasks.contains { $0.status.state == .running && $0.desiredState == .running }
            let newest: SwarmTask? = tasks.max { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
            return isDone || newest?.status.state == .complete ? nil : newest
        }
        slots[service] = missing.isEmpty ? nil : Set(missing.compactMap(\.slot))
        return missing
    }

    /// Whether a pending task can run only on the drained node, so that the drain cannot bring it a replacement.
    static func isBound(_ finding: Explanation.Finding, to node: Node) -> Bool {
        if finding.reason == "sticky-node" { return finding.nodeID == node.id }
        let allowed: [Explanation.NodeChecks] = finding.nodeGroups.flatMap(\.nodes).filter { candidate in
            candidate.checks.allSatisfy { $0.isPassed || !["constraint", "platform"].contains($0.filter) }
        }
        return finding.reason == "no-suitable-node" && allowed.map(\.id) == [node.id]
    }

    /// One line for a task that is waited for: `web.2: pending (no suitable node)`.
    package static func describe(_ task: SwarmTask, service: String) -> String {
        let name: String = task.slot.map { "\(service).\($0)" } ?? service
        let state: String = task.status.state.name
        var detail: String? = task.status.err.flatMap { $0.isEmpty ? nil : $0 }
        if task.status.state == .running, detail == nil {
            detail =
                task.jobIteration != nil
                ? "a job's task runs until it completes"
                : task.desiredState == .running
                    ? "not told to stop yet"
                    : task.status.reason == .draining ? task.status.message : "stopping"
        }
        return "\(name): \(state)" + (detail.map { " (\($0.replacing("\n", with: " ").printable))" } ?? "")
    }
}

/// Waits until a drained node's tasks have stopped and their replacements run.
enum NodeDrainWait {
    static let flags: [Flag] = [
        Flag("wait", .bool, "Wait until the drained node's tasks have stopped and their replacements run"),
        Flag("wait-timeout", .positiveDuration, "Longest time to wait (ns|us|ms|s|m|h)", default: defaultTimeout),
    ]

    private static let defaultTimeout: String = "10m"
    private static let listedTasksMax: Int = 20

    /// Returns nil without `--wait`, and throws if the flags do not fit the node's new spec.
    static func timeout(_ flags: ParsedFlags, for spec: NodeSpec) throws(SwarmError) -> Duration? {
        guard flags.isOn("wait") else {
            if flags.isSet("wait-timeout") { throw SwarmError(.invalidArgument, "--wait-timeout needs --wait") }
            return nil
        }
        guard spec.availability.lowercased() == "drain" else {
            throw SwarmError(.invalidArgument, "--wait needs a node that is being drained: add --availability drain")
        }
        return .nanoseconds(try GoDuration.parse(flags.text("wait-timeout") ?? defaultTimeout))
    }

    static func run(_ nodeID: ObjectID, timeout: Duration, _ invocation: Invocation) async throws {
        let (client, name): (EngineClient, String) = (invocation.client, invocation.arguments[0])
        let wait = Wait(invocation, limit: Wait.Limit(duration: timeout, flag: "wait-timeout"))
        var progress: NodeDrainProgress = NodeDrainProgress()
        var boundByTask: [ObjectID: Bool] = [:]
        var (volumes, nextVolumePoll): (DrainedVolumes, Instant) = (DrainedVolumes(), StackClock.now)
        var staying: Explanation.Finding?
        try await wait.until {
            let node: Node = try await read(nodeID, name: name, client)
            let open: [SwarmTask] = try await poll(node, &progress, except: staying, client)
            if StackClock.now >= nextVolumePoll {
                let isAffected: Bool = volumes.hasVolumes || open.contains(where: \.spec.mountsLocalVolume)
                volumes.observe(isAffected ? try await statuses(client) : [], on: node.id, open: open)
                nextVolumePoll = StackClock.now + DrainedVolumes.pollInterval
                wait.show(volumes.progress.lines(for: invocation.console))
                if !volumes.isBusy, staying != nil || open.contains(where: { mayBeBound($0, to: node) }) {
                    staying = await boundTasks(on: node, client)
                }
            }
            for task in open where task.status.state == .pending && task.status.err != nil {
                guard boundByTask[task.id] == nil else { continue }
                let explanation: Explanation? = try? await wait.watch.explain(.task(task))
                boundByTask[task.id] = explanation?.findings.contains { NodeDrainProgress.isBound($0, to: node) }
            }
            let waiting: [SwarmTask] = open.filter { task in
                let isBound: Bool = boundByTask[task.id] == true || volumes.heldTasks.contains(task.id)
                return !isBound || volumes.isBusy || task.status.state != .pending
            }
            guard !waiting.isEmpty || !volumes.awaited.isEmpty else {
                try await warn(about: open, on: node, invocation)
                return nil
            }
            let names: String = volumes.awaited.joined(separator: ", ").printable
            let pending = Wait.Pending(subjects: waiting.map { .task($0) }, isMovingData: volumes.isBusy) { reason in
                let rest: String =
                    waiting.isEmpty ? "volumes remain: \(names)" : "tasks remain:\n\(try await list(waiting, client))"
                return "node \(name) is not drained: \(reason). The drain continues; these \(rest)"
            }
            if let reason = volumes.failure { throw try await wait.failure(reason.printable, pending) }
            return pending
        }
        guard let staying else { return }
        let lines: [String] = ["node \(name) is not empty: \(staying.message)"] + staying.remedies
        throw CommandFailure(lines.map(\.printable).joined(separator: "\n"))
    }

    private static func read(_ id: ObjectID, name: String, _ client: EngineClient) async throws -> Node {
        do { return try await client.node(id) } catch {
            guard error.code == .notFound else { throw error }
            throw CommandFailure("stopped waiting: node \(name) was removed")
        }
    }

    private static func mayBeBound(_ task: SwarmTask, to node: Node) -> Bool {
        task.nodeID == node.id && task.desiredState <= .running && task.spec.containerSpec?.mounts?.isEmpty == false
    }

    /// The tasks that a drain leaves with their data in the node's folders. Nil also if the daemon cannot tell.
    private static func boundTasks(on node: Node, _ client: EngineClient) async -> Explanation.Finding? {
        let found: Explanation? = try? await client.get("/swarmd/explain/" + node.id, ["type": "node", "all": "1"])
        return found?.findings.first { $0.reason == "drain-leaves-bound-tasks" }
    }

    /// Names what stays behind after a drain that has gone as far as it can.
    private static func warn(about bound: [SwarmTask], on node: Node, _ invocation: Invocation) async throws {
        if !bound.isEmpty {
            invocation.console.complain(
                "Warning: these tasks can run only on node \(invocation.arguments[0]), and wait until it is active "
                    + "again:\n" + (try await list(bound, invocation.client)))
        }
        let volumes: [VolumeStatus] = (try? await statuses(invocation.client)) ?? []
        if let warning = DrainedVolumes.warning(volumes, on: node) { invocation.console.complain(warning.printable) }
    }

    /// Empty for Docker Engine, which tracks no volumes.
    private static func statuses(_ client: EngineClient) async throws(SwarmError) -> [VolumeStatus] {
        do { return try await client.volumeStatus(quick: true).volumes } catch {
            guard error.code == .unimplemented else { throw error }
            return []
        }
    }

    private static func poll(
        _ node: Node, _ progress: inout NodeDrainProgress, except staying: Explanation.Finding?,
        _ client: EngineClient
    ) async throws(SwarmError) -> [SwarmTask] {
        guard node.spec.availability == "drain" else {
            throw SwarmError(
                .failedPrecondition, "stopped waiting: the node's availability was set to \(node.spec.availability)")
        }
        let bound: Set<ObjectID> = Set(staying?.tasks.map(\.id) ?? [])
        var waiting: [SwarmTask] = progress.remaining(
            of: try await client.tasks(filters: [(key: "node", value: node.id)]), on: node)
        waiting.removeAll { bound.contains($0.id) && $0.desiredState <= .running }
        guard waiting.isEmpty else { return waiting }
        for service in progress.serviceIDs {
            var tasks: [SwarmTask] = []
            do throws(SwarmError) {
                tasks = try await client.tasks(filters: [(key: "service", value: service)])
            } catch {
                guard error.code == .notFound else { throw error }
            }
            waiting += progress.missingReplacements(of: service, among: tasks)
        }
        return waiting
    }

    private static func list(_ tasks: [SwarmTask], _ client: EngineClient) async throws(SwarmError) -> String {
        var names: [ObjectID: String] = [:]
        for service in try await client.services() { names[service.id] = service.spec.name }
        var lines: [String] = tasks.map { task in
            "  " + NodeDrainProgress.describe(task, service: names[task.serviceID ?? ""] ?? task.serviceID ?? "")
        }.sorted()
        if lines.count > listedTasksMax {
            lines = lines.prefix(listedTasksMax) + ["  and \(lines.count - listedTasksMax) more"]
        }
        return lines.joined(separator: "\n")
    }
}
