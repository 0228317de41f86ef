import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl service restart`: a rolling update that changes only `ForceUpdate`.
enum ServiceRestart {
    static let command: Command = Command(
        "restart", "Replace the tasks of services in a rolling update, with the same image and settings",
        usage: "[OPTIONS] SERVICE [SERVICE...]", arguments: .atLeast(1),
        flags: [ServiceFlags.detach, ServiceFlags.quiet]
    ) { invocation in
        var started: [Service] = []
        var errors: [String] = []
        for service in try await checkedServices(invocation) {
            do throws(SwarmError) {
                try await start(service, invocation)
                started.append(service)
            } catch { errors.append("\(service.spec.name): \(error)") }
        }
        for service in started where !invocation.isOn("detach") {
            let problem: String? = try await Wait.problem {
                try await ServiceWait.run(service.id, name: service.spec.name, from: service, invocation)
            }
            if let problem { errors.append("\(service.spec.name): \(problem)") }
        }
        guard errors.isEmpty else { throw CommandFailure(errors.joined(separator: "\n")) }
    }

    /// Why a forced update would do more or less than restart the service, with the remedy.
    static func obstacle(to service: Service, isQuarantined: Bool) -> String? {
        let name: String = service.spec.name
        if service.spec.isExternal { return "it has no tasks, because its endpoints are outside the swarm" }
        if service.spec.isJob {
            let verb: String = service.spec.isScheduledJob ? "trigger" : "update --force"
            return "it is a job. Run it with `swarmctl service \(verb) \(name)`"
        }
        if isQuarantined {
            return "it or one of its tasks is quarantined. End that with `swarmctl quarantine --release`"
        }
        guard let status = service.updateStatus else { return nil }
        if status.describesCanary { return "it has a canary. Promote it or roll it back first" }
        let change: String = status.isRollback ? "rollback" : "update"
        if status.isPaused {
            return "a restart would resume its paused \(change). See `swarmctl explain \(name)`, or resume with "
                + "`swarmctl service update --force \(name)`"
        }
        return status.isInProgress ? "its \(change) is in progress. Try again when that has finished" : nil
    }

    /// A warning if a rollback would only undo a restart, because the user probably wants the version before that.
    static func rollbackWarning(for service: Service) -> String? {
        guard service.previousSpec.map(restarted) == service.spec, !service.spec.isJob,
            service.updateStatus?.state == "completed"
        else { return nil }
        return "Warning: the last update of \(service.spec.name) was a restart, so this rollback keeps its image and "
            + "settings. For an earlier version, see `swarmctl service history` and `service rollback --to`"
    }

    static func restarted(_ spec: ServiceSpec) -> ServiceSpec {
        var spec: ServiceSpec = spec
        spec.taskTemplate.forceUpdate = (spec.taskTemplate.forceUpdate ?? 0) &+ 1
        return spec
    }

    /// Returns each named service once. Throws unless all of them can be restarted.
    private static func checkedServices(_ invocation: Invocation) async throws -> [Service] {
        let client: EngineClient = invocation.client
        let quarantined: Set<ObjectID> = try await quarantinedIDs(client)
        var services: [Service] = []
        try await forEachArgument(invocation) { name in
            let service: Service = try await client.service(name)
            let tasks: [SwarmTask] =
                quarantined.isEmpty ? [] : try await client.tasks(filters: [(key: "service", value: service.id)])
            let isQuarantined: Bool = !quarantined.isDisjoint(with: tasks.map(\.id) + [service.id])
            if let reason = obstacle(to: service, isQuarantined: isQuarantined) {
                throw CommandFailure("cannot restart service \(service.spec.name): \(reason)")
            }
            if !services.contains(where: { $0.id == service.id }) { services.append(service) }
            return nil
        }
        return services
    }

    private static func quarantinedIDs(_ client: EngineClient) async throws(SwarmError) -> Set<ObjectID> {
        do {
            let entries: [JSONValue] = try await client.json("/swarmd/quarantines").elements
            return Set(entries.filter { $0["Kind"]?.text != "egress" }.compactMap { $0["ID"]?.text })
        } catch {
            guard EngineRefusal.isUnknownRoute(error) else { throw error }
            return []
        }
    }

    private static func start(_ service: Service, _ invocation: Invocation) async throws(SwarmError) {
        let (client, console) = (invocation.client, invocation.console)
        let spec: ServiceSpec = restarted(service.spec)
        var warnings: [String] = try await ServiceUpdater.update(
            service, to: spec, query: ["registryAuthFrom": "spec"], using: client)
        console.print(spec.name)
        if !spec.options.canarySteps.isEmpty {
            // A restart has no new version to try out, so the notice of a manual step does not apply.
            warnings.removeAll { $0 == spec.promotionWarning(fromStep: 0) }
            warnings += try await RolloutVerbs.skipCanary(of: service.id, client) { $0 == spec.taskTemplate }
        }
        if let image = spec.taskTemplate.containerSpec?.image, !image.contains("sha256:") {
            warnings.append(
                "Warning: \(spec.name) has no image digest, so its new tasks run the image that is now tagged \(image)")
        }
        for warning in warnings { console.complain(warning) }
    }
}
