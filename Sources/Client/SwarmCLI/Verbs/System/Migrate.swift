import APITypes
import SwarmClient
import SwarmCore

/// `swarmctl migrate`.
enum Migrate {
    /// The exit status when objects were skipped or wait for their data, and none failed.
    private static let incompleteStatus: Int32 = 2

    private static let nodePair = FlagKind.list { text throws(SwarmError) in
        guard text.split(separator: "=").count == 2, text.count(where: { $0 == "=" }) == 1 else {
            throw SwarmError(.invalidArgument, "write OLD=NEW, with the host names in the source and in this swarm")
        }
    }

    static let command = Command(
        "migrate", "Copy networks, configs, services, stacks and node labels from a Docker swarm",
        usage: "[OPTIONS] --from HOST",
        flags: [
            Flag("from", .string, "A manager of the source swarm: an address, a context, or a file from --save"),
            Flag("dry-run", .bool, "Print the plan and change nothing"),
            Flag("save", .string, "Only write the source's definitions to a file, for a later --from").offering(.files),
            Flag("stack", .list(), "Copy only this stack and the objects it uses"),
            Flag("service", .list(), "Copy only this service and the objects it uses"),
            Flag("node", nodePair, "Use node NEW in place of the source's node OLD (OLD=NEW)"),
            Flag("with-registry-auth", .bool, "Send registry authentication details to Swarm agents"),
            Flag("allow-shared-data", .bool, "Start services that write to storage that the source still uses"),
            DataPreflight.flag,
        ]
    ) { invocation in
        guard let origin = invocation.flag("from"), !origin.isEmpty else {
            throw CommandFailure(
                "--from is required, for example --from unix:///var/run/docker.sock or --from ssh://user@host",
                status: CommandFailure.usageStatus)
        }
        if invocation.flags.isSet("save"), invocation.flags.texts.count > 2 {
            throw CommandFailure("--save writes the whole swarm, and takes no flag but --from")
        }
        let host = try host(origin, invocation)
        let (document, source) = try await read(host, origin)
        if let path = invocation.flag("save") { return try save(document, source, to: path, invocation) }

        var options = MigrationOptions()
        (options.stacks, options.services) = (Set(invocation.list("stack")), Set(invocation.list("service")))
        for (old, new) in invocation.list("node").map(\.keyAndValue) { options.nodeNames[old] = new }
        options.allowsSharedData = invocation.isOn("allow-shared-data")
        options.sendsRegistryAuth = invocation.isOn("with-registry-auth")
        options.isSourceLive = host != nil
        options.acceptsDataLoss = invocation.isOn(DataPreflight.flag.name)
        var target = try SwarmInventory(document: try await InventoryReader.read(invocation.client))
        if source.services.contains(where: { !MissingData.volumes(of: $0).isEmpty }) {
            let all: [VolumeStatus] = try await invocation.client.volumeStatus().volumes
            for status in all { target.volumeStatus[status.name] = status }
            // The list lacks data that has been copied here, until the swarm tracks it.
            for name in Set(source.services.flatMap(MissingData.volumes)).sorted()
            where target.volumeStatus[name]?.node == nil && !name.contains("{{") {
                do throws(SwarmError) {
                    target.volumeStatus[name] = try await invocation.client.volumeStatus(name).volumes.first
                } catch { if error.code != .notFound { throw error } }
            }
        }
        try await carryOut(try MigrationPlanner.plan(from: source, to: target, options: options), target, invocation)
    }

    /// Returns nil for a file.
    private static func host(_ origin: String, _ invocation: Invocation) throws -> EngineHost? {
        let store = EndpointResolver(invocation).store
        var host: EngineHost
        if origin.contains("://") {
            host = try EngineHost(origin, security: TLSFlags.security(ParsedFlags(), invocation.environment, origin))
        } else if store.contains(origin) {
            host = try store.host(of: origin)
        } else if LocalFile.isPlain(origin) == true {
            return nil
        } else {
            throw CommandFailure(
                "--from \(origin) is not an address, a context or a file. "
                    + "Write an address as unix:///var/run/docker.sock, ssh://user@host or tcp://host:port")
        }
        host.configureSSH { $0.preference = .docker }
        return host
    }

    private static func read(_ host: EngineHost?, _ origin: String) async throws -> (JSONValue, SwarmInventory) {
        let client = try host.map { try EngineClient(host: $0) }
        do throws(SwarmError) {
            let document =
                if let client { try await InventoryReader.read(client) } else { try InventoryReader.read(file: origin) }
            let inventory = try SwarmInventory(document: document)
            await client?.shutDown()
            return (document, inventory)
        } catch {
            await client?.shutDown()
            let reason =
                error.isUnreachable ? error.message.replacing("swarmd running", with: "it running") : "\(error)"
            throw CommandFailure("failed to read the source \(origin): \(reason)")
        }
    }

    /// Does not overwrite: after the first stack has moved, an earlier file is the only complete record.
    private static func save(
        _ document: JSONValue, _ source: SwarmInventory, to path: String, _ invocation: Invocation
    ) throws {
        guard LocalFile.isPlain(path) == nil else {
            throw CommandFailure("failed to save to \(path): the file exists. Remove it or choose another name")
        }
        let bytes = Array((document.compact + "\n").utf8)
        guard bytes.count <= InventoryReader.fileBytesMax else {
            throw CommandFailure("failed to save to \(path): the definitions exceed 256 MiB. Migrate without --save")
        }
        try PrivateFile.write(bytes, to: path)
        invocation.console.print(
            "Saved the source's definitions to \(path). The file has no secret values or volume data.")
        let advice = MigrationAdvice(source: source, target: SwarmInventory(), options: MigrationOptions())
        print(steps: source.secrets.map(advice.step(for:)), invocation.console)
    }

    private static func carryOut(_ plan: MigrationPlan, _ target: SwarmInventory, _ invocation: Invocation) async throws
    {
        let (console, isDryRun) = (invocation.console, invocation.isOn("dry-run"))
        var failed = 0
        if isDryRun {
            for item in plan.items { console.print(item.line) }
        } else {
            var executor = MigrationExecutor(target: target, invocation)
            failed = try await executor.run(plan)
        }
        print(steps: plan.steps, console)
        let copied = plan.items.count { if case .copy = $0.outcome { true } else { false } }
        let skipped = plan.items.count(where: \.isSkipped)
        let rest = "\(plan.items.count - copied - skipped) already here, \(skipped) skipped"
        guard !isDryRun else { return console.print("\nDry run: \(copied) to copy, \(rest). Nothing was changed.") }
        console.print("\n\(copied - failed) copied, \(rest), \(failed) failed.")
        let waits: Bool = plan.items.contains { !$0.awaitedVolumes.isEmpty }
        if failed > 0 || skipped > 0 || waits { throw CommandFailure("", status: failed > 0 ? 1 : incompleteStatus) }
    }

    private static func print(steps: [String], _ console: Console) {
        guard !steps.isEmpty else { return }
        console.print("\nSteps for you:")
        for (index, step) in steps.enumerated() {
            console.print("\(index + 1). " + step.replacing("\n", with: "\n     "))
        }
    }
}
