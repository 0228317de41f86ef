import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl service …`.
enum ServiceVerbs {
    static let command = Command(
        "service", "Manage Swarm services",
        children: [
            create, RolloutVerbs.history, inspect, list, logs, RolloutVerbs.promote, processes, remove, rollback, scale,
            ServiceRestart.command,
            update, TaskAccessVerbs.exec, TaskAccessVerbs.copy, ServiceStats.command, PortForward.command,
            PlacementVerbs.rebalance, PlacementVerbs.reassign, JobVerbs.runs, JobVerbs.trigger, JobVerbs.retry,
            JobVerbs.cancel, ServiceRun.command,
        ])

    static let list = Command(
        "ls", "List services", flags: [ListFlags.filter, ListFlags.format, ListFlags.quiet]
    ) { invocation in
        let services = try await invocation.client.services(
            filters: invocation.filters, status: !invocation.isOn("quiet"))
        let listing = ServiceListing.listing(services)
        invocation.console.write(
            try listing.render(format: invocation.listFormat("servicesFormat"), quiet: invocation.isOn("quiet")))
    }.aliased("list")

    static let remove = Command(
        "rm", "Remove one or more services", usage: "SERVICE [SERVICE...]", arguments: .atLeast(1)
    ) { invocation in
        try await forEachArgument(invocation) { argument in
            try await invocation.client.removeService(argument)
            return argument
        }
    }.aliased("remove")

    static let inspect = Command(
        "inspect", "Display detailed information on one or more services",
        usage: "[OPTIONS] SERVICE [SERVICE...]", arguments: .atLeast(1),
        flags: [
            Inspection.formatFlag, Flag("pretty", .bool, "Print the information in a human friendly format"),
        ]
    ) { invocation in
        guard invocation.isOn("pretty") else {
            return try await Inspection.run(invocation) { argument in
                do {
                    return try await invocation.client.json("/services/" + argument, ["insertDefaults": "true"])
                } catch let error as SwarmError where error.code == .notFound {
                    throw SwarmError(.notFound, "Error: no such service: \(argument)")
                }
            }
        }
        guard invocation.flag("format") == nil else {
            throw CommandFailure("--format is incompatible with human friendly format")
        }
        var texts: [String] = []
        for argument in invocation.arguments {
            let service = try await invocation.client.service(argument, defaults: true)
            var names: [String: String] = [:]
            for target in service.spec.attachments.compactMap(\.target) {
                names[target] = try await invocation.client.network(target, scope: "swarm").name
            }
            var description = ServiceDescription(
                service: service, networkNames: names, now: Timestamp(nanoseconds: WallClock.nanoseconds))
            description.rolloutLines = try await RolloutVerbs.description(of: service, invocation.client)
            description.rolloutLines += try await PeerVerbs.description(of: service, invocation.client)
            texts.append(description.text)
        }
        invocation.console.write(texts.joined())
    }

    static let rollback = Command(
        "rollback", "Revert changes to a service's configuration", usage: "[OPTIONS] SERVICE",
        arguments: .exactly(1),
        flags: [
            ServiceFlags.detach, ServiceFlags.quiet,
            Flag("to", .uint, "Revision to roll back to, as listed by `service history`"), DataPreflight.flag,
        ] + SuspectUpdate.flags
    ) { invocation in
        let name = invocation.arguments[0]
        let service = try await invocation.client.service(name)
        if SuspectUpdate.flags.contains(where: { invocation.flag($0.name) != nil }) {
            guard try await SuspectUpdate.rollBack(service, invocation) else { return }
        } else if let revision = invocation.flag("to") {
            let warnings = try await RolloutVerbs.rollBack(service, to: try GoNumber.uint(revision), invocation)
            for warning in warnings { invocation.console.complain(warning) }
        } else {
            try await rollBack(service, invocation)
        }
        invocation.console.print(name)
        guard !invocation.isOn("detach") else { return }
        try await ServiceWait.run(service.id, name: name, from: service, invocation, isRollback: true)
    }

    /// Asks the engine to swap the spec with the one before.
    static func rollBack(
        _ service: Service, _ invocation: Invocation, query: Query = ["rollback": "previous"]
    ) async throws {
        try await DataPreflight.run(rollingBack: service, invocation)
        let checked: Query = DataPreflight.query(
            invocation, for: service.previousSpec, after: service.spec, adding: query)
        let warnings = try await ServiceUpdater.update(
            service, to: service.spec, query: checked, using: invocation.client)
        if let warning = ServiceRestart.rollbackWarning(for: service) { invocation.console.complain(warning) }
        for warning in warnings { invocation.console.complain(warning) }
    }

    static let scale = Command(
        "scale", "Scale one or multiple replicated services", usage: "SERVICE=REPLICAS [SERVICE=REPLICAS...]",
        arguments: .atLeast(1), flags: [ServiceFlags.detach, DataPreflight.flag]
    ) { invocation in
        var wanted: [(name: String, replicas: UInt64)] = []
        for argument in invocation.arguments {
            let (name, value) = argument.keyAndValue
            guard let value, !name.isEmpty else {
                throw CommandFailure(
                    "invalid scale specifier '\(argument)'.\nSee '\(invocation.path) --help'.\n\n"
                        + "Usage:  \(invocation.path) SERVICE=REPLICAS [SERVICE=REPLICAS...]\n\n"
                        + "Scale one or multiple replicated services")
            }
            do {
                wanted.append((name: name, replicas: try GoNumber.uint(value)))
            } catch let error as SwarmError {
                throw CommandFailure("\(name): invalid replicas value \(value): \(error.message)")
            }
        }
        var services: [String: Service] = [:]
        var updates: [(old: ServiceSpec, new: ServiceSpec)] = []
        for (name, replicas) in wanted {
            // The loop below reports what is wrong with a service, or with the connection.
            guard let service = try? await invocation.client.service(name) else { break }
            services[name] = service
            if let spec = try? scaling(service.spec, to: replicas) { updates.append((service.spec, spec)) }
        }
        try await DataPreflight.run(updates, invocation)
        var scaled: [(id: String, name: String, before: Service?)] = []
        var complaints: [String] = []
        for (name, replicas) in wanted {
            do {
                let before = services.removeValue(forKey: name)
                let (id, count) = try await scaleOne(name, read: before, to: replicas, invocation)
                invocation.console.print("\(name) scaled to \(count)")
                scaled.append((id: id, name: name, before: before))
            } catch {
                complaints.append("\(name): \((error as? SwarmError)?.description ?? "\(error)")")
            }
        }
        for (id, name, before) in scaled where !invocation.isOn("detach") {
            let problem = try await Wait.problem { try await ServiceWait.run(id, name: name, from: before, invocation) }
            if let problem { complaints.append("\(name): \(problem)") }
        }
        guard complaints.isEmpty else { throw CommandFailure(complaints.joined(separator: "\n")) }
    }

    private static func scaling(_ old: ServiceSpec, to replicas: UInt64) throws(SwarmError) -> ServiceSpec {
        var spec = old
        if spec.mode.replicatedJob != nil {
            spec.mode.replicatedJob?.totalCompletions = replicas
        } else if let partner = spec.options.sidecarOf, replicas > 1 {
            throw SwarmError(.invalidArgument, "a sidecar has one task for each task of \(partner): scale that service")
        } else if spec.isGlobal {
            throw SwarmError(
                .invalidArgument, "scale can only be used with replicated or replicated-job mode")
        } else {
            spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: replicas))
        }
        return spec
    }

    private static func scaleOne(
        _ name: String, read: Service?, to replicas: UInt64, _ invocation: Invocation
    ) async throws(SwarmError) -> (id: String, count: UInt64) {
        let service: Service = if let read { read } else { try await invocation.client.service(name) }
        let spec: ServiceSpec = try scaling(service.spec, to: replicas)
        let warnings: [String] = try await ServiceUpdater.update(
            service, to: spec, query: DataPreflight.query(invocation, for: spec, after: service.spec),
            using: invocation.client)
        for warning in warnings { invocation.console.complain(warning) }
        // Autoscaling replaces a count outside its bounds, and warns.
        let stored: Service? = warnings.isEmpty ? nil : try? await invocation.client.service(service.id)
        return (service.id, stored?.spec.mode.replicated?.replicas ?? replicas)
    }

    static let processes = Command(
        "ps", "List the tasks of one or more services", usage: "[OPTIONS] SERVICE [SERVICE...]",
        arguments: .atLeast(1), flags: TaskVerbs.listFlags
    ) { invocation in
        let client = invocation.client
        let byID = try await client.services(filters: invocation.arguments.map { (key: "id", value: $0) })
        let byName = try await client.services(filters: invocation.arguments.map { (key: "name", value: $0) })
        var (found, complaints): ([String], [String]) = ([], [])
        for argument in invocation.arguments {
            let exact = byID.first { $0.id == argument } ?? byName.first { $0.spec.name == argument }
            let prefixed = byID.filter { $0.id.hasPrefix(argument) }
            if let service = exact ?? (prefixed.count == 1 ? prefixed.first : nil) {
                found.append(service.id)
            } else {
                complaints.append(
                    prefixed.count > 1
                        ? "service \(argument) is ambiguous (\(prefixed.count) matches found)"
                        : "no such service: \(argument)")
            }
        }
        if !found.isEmpty {
            let tasks = try await client.tasks(
                filters: invocation.filters + found.map { (key: "service", value: $0) })
            try await TaskVerbs.show(tasks, invocation, withVerdicts: true)
            let services = found.compactMap { id in (byID + byName).first { $0.id == id } }
            try await ExternalEndpointReport.show(for: services, invocation)
        }
        guard complaints.isEmpty else { throw CommandFailure(complaints.joined(separator: "\n")) }
    }
}
