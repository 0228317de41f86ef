import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl service create` and `update`.
extension ServiceVerbs {
    static let create = Command(
        "create", "Create a new service", usage: "[OPTIONS] IMAGE [COMMAND] [ARG...]",
        arguments: ArgumentCount(range: 1...Int.max, isWaived: namesOutsideAddresses),
        flags: ServiceFlags.create + [DataPreflight.flag]
    ) { invocation in
        let (client, flags) = (invocation.client, invocation.flags)
        var creation = ServiceCreation(
            flags: flags, arguments: invocation.arguments, environment: invocation.environment,
            fileEntries: try EnvironmentFile.read(flags.list("env-file")))
        // Everything that needs no engine is refused before one is asked.
        creation.references = try ReferenceLookup.unresolved(flags, suffix: "")
        let stack: String? = try creation.spec().labels?[StackLabel.namespace]
        creation.references = try await ReferenceLookup.resolve(flags, suffix: "", stack: stack, client)
        var spec = try creation.spec()
        try await DefaultLogDriver.check(spec, invocation)
        StrayLabels.warn(invocation, suffix: "")
        let image = invocation.arguments.first
        var auth = flags.isOn("with-registry-auth") ? image.flatMap { RegistryLogin.header(for: $0) } : nil
        var doubt: LookupWarning?
        if !flags.isOn("no-resolve-image"), !spec.isExternal {
            (auth, doubt) = try await ImagePinning.pin(&spec, invocation)
        } else {
            ImagePinning.complete(&spec.taskTemplate)
        }
        let consent: Query = DataPreflight.query(invocation, for: spec, after: nil)
        let created = try await client.createService(spec, query: consent, registryAuth: auth)
        doubt?.show(invocation)
        for warning in created.warnings { invocation.console.complain(warning) }
        invocation.console.print(created.id)
        guard !flags.isOn("detach") else { return }
        try await ServiceWait.run(created.id, name: created.id, invocation)
    }.endingFlagsAtArguments()

    /// A service with outside addresses needs no image.
    @Sendable private static func namesOutsideAddresses(_ flags: ParsedFlags) -> Bool {
        let labels = try? OptionFlags.apply(flags, to: ServiceCreation.pairs(flags.list("label")), labelFlag: "label")
        return ServiceSpec(name: "", labels: labels).isExternal
    }

    static let update = Command(
        "update", "Update a service", usage: "[OPTIONS] SERVICE", arguments: .exactly(1),
        flags: ServiceFlags.update + [Rehearsal.dryRunFlag, DataPreflight.flag]
    ) { invocation in
        let (client, flags) = (invocation.client, invocation.flags)
        let name = invocation.arguments[0]
        let service = try await client.service(name)
        var doubt: LookupWarning?
        if flags.isOn("rollback") {
            let others = ServiceFlags.update.map(\.name).filter {
                !["rollback", "detach", "quiet"].contains($0)
            }
            guard !flags.isAnySet(others) else {
                throw CommandFailure("other flags may not be combined with --rollback")
            }
            if flags.isOn("dry-run") {
                return try await Rehearsal.dryRun([.rollBackService(name: service.spec.name)], invocation)
            }
            try await rollBack(
                service, invocation, query: ["registryAuthFrom": "spec", "rollback": "previous"])
        } else {
            var change = ServiceChange(flags: flags, environment: invocation.environment)
            change.references = try await ReferenceLookup.resolve(
                flags, suffix: "-add", stack: service.spec.labels?[StackLabel.namespace], client)
            var spec = try change.apply(to: service.spec)
            try await DefaultLogDriver.check(spec, invocation)
            StrayLabels.warn(invocation, suffix: "-add")
            for line in await EditWarnings.lines(change, from: service.spec, to: spec, client) {
                invocation.console.complain(line)
            }
            var query: Query = ["registryAuthFrom": "spec"]
            var auth: String?
            if flags.isOn("with-registry-auth") {
                auth = RegistryLogin.header(for: spec.taskTemplate.containerSpec?.image ?? "")
                query = [:]
            }
            if flags.isSet("image") {
                spec.taskTemplate.placement?.platforms = nil
                if flags.isOn("no-resolve-image") {
                    ImagePinning.complete(&spec.taskTemplate)
                } else {
                    (auth, doubt) = try await ImagePinning.pin(&spec, invocation, over: service.spec)
                    if auth != nil { query = [:] }
                }
            }
            if flags.isOn("dry-run") {
                doubt?.show(invocation)
                let logins: [String: String] = auth.map { [spec.name: $0] } ?? [:]
                return try await Rehearsal.dryRun([.service(spec: spec)], logins: logins, invocation)
            }
            try await DataPreflight.run([(service.spec, spec)], invocation)
            query = DataPreflight.query(invocation, for: spec, after: service.spec, adding: query)
            let warnings = try await ServiceUpdater.update(
                service, to: spec, query: query, registryAuth: auth, using: client)
            doubt?.show(invocation)
            for warning in warnings { invocation.console.complain(warning) }
        }
        invocation.console.print(name)
        if !flags.isOn("detach") {
            try await ServiceWait.run(
                service.id, name: name, from: service, invocation, isRollback: flags.isOn("rollback"))
        }
        guard doubt?.keepsEarlierImage == true else { return }
        throw CommandFailure("service \(name) is updated except for its image. The warning above has the cause.")
    }
}

/// Finds the identifiers of what flags refer to by name.
enum ReferenceLookup {
    /// The names themselves in place of identifiers, for checks that need no engine.
    static func unresolved(_ flags: ParsedFlags, suffix: String) throws(SwarmError) -> ReferenceTable {
        var table = ReferenceTable()
        for name in try sources(flags, "secret" + suffix) { table.secrets[name] = name }
        for name in try sources(flags, "config" + suffix) { table.configs[name] = name }
        return table
    }

    /// `stack` is that of the service.
    static func resolve(
        _ flags: ParsedFlags, suffix: String, stack: String? = nil, _ client: EngineClient
    ) async throws(SwarmError) -> ReferenceTable {
        var table = ReferenceTable()
        var names: [String] = []
        for text in flags.list("network" + suffix) {
            names.append(try NetworkOption.parse(text).target ?? "")
        }
        names += flags.list("network-rm")
        for name in names {
            do { table.networks[name] = try await client.network(name, scope: "swarm").id } catch {
                if error.code == .notFound { try await explain([(.network, name)], stack: stack, client) }
                throw error
            }
        }
        let secrets = try sources(flags, "secret" + suffix)
        if !secrets.isEmpty {
            for secret in try await client.secrets(filters: secrets.map { (key: "name", value: $0) }) {
                table.secrets[secret.spec.name] = secret.id
            }
        }
        let configs = try sources(flags, "config" + suffix)
        if !configs.isEmpty {
            for config in try await client.configs(filters: configs.map { (key: "name", value: $0) }) {
                table.configs[config.spec.name] = config.id
            }
        }
        let missing: [(StackPlan.Kind, String)] =
            secrets.filter { table.secrets[$0] == nil }.map { (.secret, $0) }
            + configs.filter { table.configs[$0] == nil }.map { (.config, $0) }
        try await explain(missing, stack: stack, client)
        return table
    }

    /// Throws if the caller's limit may hide these objects. Other callers get Docker's words.
    private static func explain(
        _ missing: [(StackPlan.Kind, String)], stack: String?, _ client: EngineClient
    ) async throws(SwarmError) {
        guard !missing.isEmpty, let limit = await StackLimit.of(client) else { return }
        throw SwarmError(.notFound, missing.map { limit.explanation(of: $0, $1, for: stack) }.joined(separator: "\n"))
    }

    private static func sources(_ flags: ParsedFlags, _ name: String) throws(SwarmError) -> [String] {
        try flags.list(name).map { text throws(SwarmError) in try FileReferenceOption.parse(text).source }
    }
}
