import SwarmCore
import SwarmModel

/// The manual steps of a migration: what the API cannot read or copy.
struct MigrationAdvice {
    let source: SwarmInventory
    let target: SwarmInventory
    let options: MigrationOptions

    func step(for secret: Secret) -> String {
        let spec = secret.spec
        var create = ["swarmctl", "secret", "create"]
        for (key, value) in (spec.labels ?? [:]).sorted(by: { $0.key < $1.key }) {
            create += ["--label", "\(key)=\(value)"]
        }
        if let driver = spec.templating?.name { create += ["--template-driver", driver] }
        create.append(spec.name)
        let step = "Create secret \(spec.name), then repeat the migration:\n\(Self.command(create)) FILE"
        // A task holds the expansion of a template, not the template.
        guard spec.templating == nil else { return step }
        for task in source.tasks {
            guard let container = task.status.containerStatus?.containerID, let node = source.node(of: task),
                let name = task.spec.containerSpec?.secrets?.first(where: { $0.secretID == secret.id })?.file?.name
            else { continue }
            let path = name.hasPrefix("/") ? name : "/run/secrets/" + name
            let read = Self.command(["docker", "exec", String(container.prefix(12)), "cat", path])
            return step
                + "\nIf you no longer have the value, this prints it on \(node.hostName) while the task runs:\n\(read)"
        }
        return step
    }

    /// The steps for the services that the target does not have yet.
    func steps(for services: [Service]) -> [String] {
        let storage = VolumeMigration(source: source, target: target).steps(for: services)
        let steps = storage + services.flatMap(portSteps) + services.flatMap(featureSteps)
        return (steps + imageSteps(services)).withoutRepeats
    }

    func swarmSteps(_ matching: NodeMatching) -> [String] {
        var steps: [String] = []
        for node in matching.sourceNodes {
            guard let match = matching.counterpart(of: node) else { continue }
            let present = match.description.engine.labels ?? [:]
            let labels = (node.description.engine.labels ?? [:]).filter { present[$0.key] != $0.value }
            if !labels.isEmpty {
                let flags = labels.map { "\($0.key)=\($0.value)" }.sorted().flatMap { ["--label", $0] }
                steps.append("Give swarmd on \(match.hostName) Docker's engine labels:\n\(Self.command(flags))")
            }
            if node.spec.availability != "active", match.spec.availability == "active" {
                let update = ["swarmctl", "node", "update", "--availability", node.spec.availability, match.hostName]
                steps.append("Keep tasks off \(match.hostName), if that is still wanted:\n\(Self.command(update))")
            }
        }
        if let old = source.cluster, let new = target.cluster {
            var flags: [String] = []
            if old.spec.encryptionConfig?.autoLockManagers == true, new.spec.encryptionConfig?.autoLockManagers != true
            {
                flags.append("--autolock")
            }
            if old.taskHistoryLimit != new.taskHistoryLimit {
                flags.append("--task-history-limit=\(old.taskHistoryLimit)")
            }
            if !flags.isEmpty {
                steps.append(
                    "Copy the swarm's settings, if you want them:\nswarmctl swarm update \(Self.command(flags))")
            }
        }
        if !source.standaloneContainers.isEmpty {
            steps.append(
                "Recreate standalone containers yourself, and check the other nodes for more. The source's manager "
                    + "runs: \(Self.list(source.standaloneContainers)).")
        }
        return steps
    }

    private func portSteps(_ service: Service) -> [String] {
        let fixed = (service.spec.endpointSpec?.ports ?? []).filter { ($0.publishedPort ?? 0) != 0 }
        func text(_ ports: [PortConfig]) -> String {
            Self.list(ports.map { "\($0.publishedPort ?? 0)/\($0.effectiveProtocol)" })
        }
        var steps: [String] = []
        let sharesHosts = source.nodes.contains { target.nodes.contains(where: $0.isSameMachine) }
        if !fixed.isEmpty, sharesHosts, options.isSourceLive {
            let name = service.spec.name
            steps.append(
                "Free port \(text(fixed)) when you are ready to switch. Until then, tasks of \(name) fail on the hosts "
                    + "where Docker holds it:\n\(Self.command(["docker", "service", "rm", name]))\n"
                    + Self.command(["swarmctl", "service", "update", "--force", name]))
        }
        let assigned = (service.endpoint.ports ?? []).filter { port in
            !port.isHostMode && !fixed.contains { $0.publishedPort == port.publishedPort }
        }
        if !assigned.isEmpty {
            steps.append(
                "Check the published ports of service \(service.spec.name). Docker chose \(text(assigned)), and swarmd "
                    + "chooses its own.")
        }
        return steps
    }

    private func featureSteps(_ service: Service) -> [String] {
        let name = service.spec.name
        var steps: [String] = []
        if let driver = service.spec.taskTemplate.logDriver?.name, !["", "none"].contains(driver),
            !target.logDrivers.contains(driver)
        {
            steps.append("Choose another --log-driver for service \(name). swarmd does not have \(driver).")
        }
        if let fields = source.unknownFields[name] {
            steps.append("Check that service \(name) works without \(Self.list(fields)), which swarmd does not have.")
        }
        return steps
    }

    private func imageSteps(_ services: [Service]) -> [String] {
        let images = services.compactMap { ImageReference($0.spec.taskTemplate.containerSpec?.image ?? "") }
        var steps: [String] = []
        // Docker's official images are public.
        let registries = images.filter { $0.domain != ImageReference.defaultDomain || !$0.path.hasPrefix("library/") }
        if !registries.isEmpty, !options.sendsRegistryAuth {
            steps.append(
                "Docker does not reveal registry credentials. If images on \(Self.list(registries.map(\.domain))) are "
                    + "private, run `swarmctl login` and migrate with --with-registry-auth. For a service that is "
                    + "already here:\nswarmctl service update --with-registry-auth SERVICE")
        }
        let unpinned = images.filter { $0.digest == nil }.map(\.familiar)
        if !unpinned.isEmpty {
            steps.append(
                "These images have no digest, so they may be in no registry: \(Self.list(unpinned)). Copy such an "
                    + "image on each node:\ndocker save IMAGE | swarmctl load")
        }
        return steps
    }

    static func list(_ names: [String]) -> String { Set(names).sorted().joined(separator: ", ") }

    /// Quotes the words for a shell, because users paste these commands.
    static func command(_ words: [String]) -> String { words.map(\.shellWord).joined(separator: " ") }
}
