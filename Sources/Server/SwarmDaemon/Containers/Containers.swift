import ContainerdRuntime
import Glibc
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Clients' commands on containers: `docker create`, `start`, `stop`, `kill`, `rm` and so on.
@NodeLoop
final class Containers {
    /// Docker's grace period before it kills.
    static let defaultGrace: Duration = .seconds(10)

    private let context: NodeContext
    private let standalone: StandaloneDriver
    private let events: ContainerEvents
    /// The names of containers that are being created or renamed.
    private var reservedNames: Set<String> = []

    init(_ context: NodeContext, _ standalone: StandaloneDriver, _ events: ContainerEvents) {
        (self.context, self.standalone, self.events) = (context, standalone, events)
    }

    private var runtime: any NodeRuntime { context.runtime }

    func create(_ request: ContainerRequest) async throws(SwarmError) {
        try await reserve(request.name)
        defer { reservedNames.remove(request.name) }
        try await runtime.create(request.inheriting(context.ports.network.hostResolver()))
        let info = try await runtime.inspect(request.id)
        standalone.step(.created(info))
        events.publish("create", info)
    }

    /// The caller releases the name once the container has it.
    private func reserve(_ name: String) async throws(SwarmError) {
        let holder = try await runtime.containers().first { $0.name == name }
        if let holder {
            throw SwarmError(
                .conflict,
                "Conflict. The container name \"/\(name)\" is already in use by container \"\(holder.id)\". You have "
                    + "to remove (or rename) that container to be able to reuse that name.")
        }
        guard reservedNames.insert(name).inserted else {
            throw SwarmError(
                .conflict, "Conflict. The container name \"/\(name)\" is in use by a container that is being created.")
        }
    }

    /// Refuses a task's container, which only its service may change.
    private func standaloneInfo(_ id: String) async throws(SwarmError) -> ContainerInfo {
        let info = try await runtime.inspect(id)
        guard info.request?.standalone != nil else {
            throw SwarmError(
                .conflict, "container \(info.name) belongs to a task: update or scale its service instead")
        }
        return info
    }

    func start(_ id: String) async throws(SwarmError) {
        let info = try await standaloneInfo(id)
        let mode = info.request?.standalone?.networkMode ?? ""
        if mode.hasPrefix("container:") {
            let target = try await runtime.inspect(String(mode.dropFirst("container:".count)))
            guard target.state == .running else {
                throw await refusal(
                    toStart: info, "cannot join network of a non running container: \(target.id)")
            }
        }
        // On a user-defined network a link is only an alias, and its target need not run yet.
        for link in info.request?.standalone?.host?.links ?? [] where ["default", "bridge"].contains(mode) {
            guard let target = try? await runtime.inspect(link.containerID), target.state == .running else {
                throw await refusal(
                    toStart: info,
                    "Cannot link to a non running container: /\(link.containerName) AS /\(info.name)/\(link.alias)")
            }
        }
        try await standalone.request { .start(containerID: id, ticket: $0) }
    }

    /// `docker run --rm` waits for the container's removal, even if it never ran.
    private func refusal(toStart info: ContainerInfo, _ message: String) async -> SwarmError {
        if info.request?.standalone?.removesItself == true {
            // The reason for the refusal matters more than a failure to remove it.
            try? await standalone.remove(info.id, keepsVolumes: false)
        }
        return SwarmError(.conflict, message)
    }

    /// Waits for a start that is under way, so that a stop or a signal finds its process.
    private func finishStart(of id: String) async {
        guard standalone.machine.members[id]?.isBeingStarted == true else { return }
        // The running start answers this request too. Its own client is told if it fails.
        try? await standalone.request { .start(containerID: id, ticket: $0) }
    }

    func stop(_ id: String, signal: String?, gracePeriod: Duration?) async throws(SwarmError) {
        // Checked before anything changes.
        if let signal { _ = try SignalName.number(signal) }
        await finishStart(of: id)
        let info = try await runtime.inspect(id)
        guard let settings = info.request?.standalone else {
            try await runtime.stop(id, signal: signal, gracePeriod: gracePeriod)
            return events.publish("stop", info)
        }
        standalone.step(.stopWanted(containerID: id, staysDown: true))
        try await end(info, settings, signal, gracePeriod)
        events.publish("stop", info)
    }

    /// Stops the container, and tells the machine without waiting for the runtime's event.
    private func end(
        _ info: ContainerInfo, _ settings: StandaloneContainer, _ signal: String?, _ gracePeriod: Duration?
    ) async throws(SwarmError) {
        let own = settings.stopTimeout.map { $0 < 0 ? Duration.seconds(Int32.max) : .seconds(min($0, Int(Int32.max))) }
        if info.state == .paused { try? await runtime.unpause(info.id) }
        try await runtime.stop(info.id, signal: signal, gracePeriod: gracePeriod ?? own ?? Self.defaultGrace)
        // A container that removes itself may be gone by now.
        guard let now = try? await runtime.inspect(info.id), now.state == .exited, let time = now.finishedAt
        else {
            return
        }
        standalone.step(.exited(containerID: info.id, code: now.exitCode ?? 137, at: time))
    }

    func restart(
        _ id: String, signal: String?, gracePeriod: Duration?
    ) async throws(SwarmError) {
        if let signal { _ = try SignalName.number(signal) }
        await finishStart(of: id)
        let info = try await runtime.inspect(id)
        guard let settings = info.request?.standalone else {
            return try await runtime.stop(id, signal: signal, gracePeriod: gracePeriod)
        }
        standalone.step(.stopWanted(containerID: id, staysDown: false))
        if info.state == .running || info.state == .paused {
            try await end(info, settings, signal, gracePeriod)
            events.publish("stop", info)
        }
        try await start(id)
        events.publish("restart", info)
    }

    func remove(_ id: String, force: Bool, keepsVolumes: Bool) async throws(SwarmError) {
        let info = try await runtime.inspect(id)
        let isAlive = info.state == .running || info.state == .paused
        let willRun = isRestarting(info) || standalone.machine.members[id]?.isBeingStarted == true
        guard force || !(isAlive || willRun) else { throw refusal(toRemove: info) }
        if isAlive { events.publish("kill", info, ["signal": "9"]) }
        guard info.request?.standalone != nil else {
            try await runtime.remove(id, force: force)
            return events.publish("destroy", info)
        }
        standalone.step(.stopWanted(containerID: id, staysDown: true))
        try await standalone.remove(id, keepsVolumes: keepsVolumes)
    }

    private func refusal(toRemove info: ContainerInfo) -> SwarmError {
        let isPaused = info.state == .paused
        let state = isPaused ? "paused" : isRestarting(info) ? "restarting" : "running"
        let way = isPaused ? "Unpause and then stop" : "Stop"
        return SwarmError(
            .conflict,
            "You cannot remove a \(state) container \(info.id). \(way) the container before attempting removal or "
                + "force remove")
    }

    func rename(_ id: String, to name: String) async throws(SwarmError) {
        let info = try await standaloneInfo(id)
        guard info.name != name else {
            throw SwarmError(.invalidArgument, "Renaming a container with the same name as its current name")
        }
        do throws(SwarmError) { try await reserve(name) } catch {
            throw SwarmError(error.code, "Error when allocating new name: \(error.message)", cause: error.cause)
        }
        defer { reservedNames.remove(name) }
        try await runtime.rename(id, to: name)
        standalone.step(.renamed(containerID: id, name))
        var renamed = info
        renamed.name = name
        events.publish("rename", renamed, ["oldName": "/" + info.name])
    }

    func setRestartRule(_ id: String, _ rule: RestartRule) async throws(SwarmError) {
        _ = try await standaloneInfo(id)
        standalone.step(.restartRule(containerID: id, rule))
        // The change is on disk before the client is answered.
        await standalone.awaitSaves()
    }

    func removeLink(_ id: String, alias: String) async throws(SwarmError) {
        let info = try await standaloneInfo(id)
        guard standalone.machine.hasLink(id, alias: alias) else {
            throw SwarmError(.notFound, "No such container: \(info.name)/\(alias)")
        }
        standalone.step(.linkRemoved(containerID: id, alias: alias))
    }

    func connect(_ id: String, _ endpoint: StandaloneEndpoint) async throws(SwarmError) {
        _ = try await standaloneInfo(id)
        try await standalone.request { .connect(containerID: id, endpoint, ticket: $0) }
    }

    func disconnect(
        _ id: String, network: String, force: Bool
    ) async throws(SwarmError) {
        _ = try await standaloneInfo(id)
        try await standalone.request { .disconnect(containerID: id, network: network, force: force, ticket: $0) }
    }

    func isRestarting(_ info: ContainerInfo) -> Bool {
        guard info.state != .running, info.state != .paused else { return false }
        return standalone.machine.members[info.id]?.isRestarting(after: info.exitCode) == true
    }

    func kill(_ id: String, signal: String) async throws(SwarmError) {
        let number = try SignalName.number(signal)
        await finishStart(of: id)
        let info = try await runtime.inspect(id)
        // Between two starts there is no process, so this only prevents the restart.
        guard !isRestarting(info) else { return standalone.step(.stopWanted(containerID: id, staysDown: true)) }
        guard info.state == .running || info.state == .paused else {
            throw SwarmError(.conflict, "Container \(id) is not running")
        }
        let isKill = number == UInt32(SIGKILL)
        // As in Docker, only SIGKILL and the container's stop signal turn off its restart policy.
        let own = info.request?.spec.stopSignal.flatMap { try? SignalName.number($0) }
        let isLast = isKill || number == own ?? UInt32(SIGTERM)
        if isLast { standalone.step(.stopWanted(containerID: id, staysDown: true)) }
        do throws(SwarmError) { try await runtime.kill(id, signal: signal) } catch {
            // A conflict means that it has just exited.
            guard error.code == .conflict else { throw error }
        }
        // A paused container cannot exit.
        if isLast, info.state == .paused { try? await runtime.unpause(id) }
        if isKill { await waitForEnd(of: id) }
    }

    /// As in Docker, a client that has killed a container may remove it at once.
    private func waitForEnd(of id: String) async {
        let deadline = context.clock.now() + Self.defaultGrace
        // The task is cancelled when the client disconnects.
        while !Task.isCancelled, context.clock.now() < deadline, let info = try? await runtime.inspect(id),
            info.state == .running || info.state == .paused
        {
            await context.clock.sleep(for: .milliseconds(10))
        }
    }
}
