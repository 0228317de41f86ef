import SwarmClient
import SwarmCore

/// `swarmctl context …`.
enum ContextVerbs {
    static let command = Command(
        "context", "Manage this client's connections to swarms",
        children: [create, update, list, inspect, show, ContextStatusVerb.command, use, remove, export, importing]
            .map { $0.withoutDaemon() })

    private static let descriptionFlag = Flag("description", .string, "Description of the context")

    private static let create = Command(
        "create", "Create a context", usage: "[OPTIONS] CONTEXT", arguments: .exactly(1),
        flags: [
            descriptionFlag, EndpointOption.flag,
            Flag("from", .string, "Copy the endpoint of another context").offering(.names(.context)),
        ]
    ) { invocation in
        let (resolver, name) = (EndpointResolver(invocation), invocation.arguments[0])
        try requireUnused(name, resolver.store)
        var context = DockerContext(name: name, host: "")
        if invocation.flags.isSet("docker") {
            guard invocation.flag("from") == nil else {
                throw CommandFailure("cannot use --docker flag when --from is set")
            }
            try EndpointOption.apply(invocation.list("docker"), to: &context, resolver)
        } else {
            context = try resolver.context(named: try invocation.flag("from") ?? current(invocation))
            context.name = name
        }
        context.summary = invocation.flag("description") ?? ""
        try resolver.store.save(context)
        report("created", name, invocation)
    }

    private static let update = Command(
        "update", "Update a context", usage: "[OPTIONS] CONTEXT", arguments: .exactly(1),
        flags: [descriptionFlag, EndpointOption.flag]
    ) { invocation in
        let (resolver, name) = (EndpointResolver(invocation), invocation.arguments[0])
        try DockerContext.validate(name: name)
        var context = try resolver.store.load(name)
        if let text = invocation.flag("description") { context.summary = text }
        if invocation.flags.isSet("docker") {
            try EndpointOption.apply(invocation.list("docker"), to: &context, resolver)
        }
        try resolver.store.save(context)
        report("updated", name, invocation)
    }

    private static let list = Command(
        "ls", "List contexts", flags: [ListFlags.format, Flag("quiet", short: "q", .bool, "Only show context names")]
    ) { invocation in
        let selected = try current(invocation)
        var (contexts, errors) = EndpointResolver(invocation).store.list()
        let address = ContextSelection.address(invocation.globals, invocation.environment)
        var standard = DockerContext(name: DockerContext.defaultName, host: address ?? EngineHost.standard)
        standard.summary = "Current DOCKER_HOST based configuration"
        contexts.append(standard)
        let isMissing = !contexts.contains { $0.name == selected }
        if isMissing { contexts.append(DockerContext(name: selected, host: "")) }
        let rows = contexts.sorted { $0.name < $1.name }.map { context -> [String: JSONValue] in
            let isCurrent = context.name == selected
            return [
                "Name": .string(context.name), "MarkedName": .string(context.name + (isCurrent ? " *" : "")),
                "Current": .bool(isCurrent), "Description": .string(context.summary),
                "DockerEndpoint": .string(context.host), "Error": isCurrent && isMissing ? "context not found" : "",
            ]
        }
        let listing = Listing(
            columns: [
                Column("Name", "NAME"), Column("MarkedName", "NAME"), Column("Current", "CURRENT"),
                Column("Description", "DESCRIPTION"), Column("DockerEndpoint", "DOCKER ENDPOINT"),
                Column("Error", "ERROR"),
            ], shown: ["MarkedName", "Description", "DockerEndpoint", "Error"], quietKey: "Name",
            inner: ["MarkedName"], rows: rows)
        invocation.console.write(try listing.render(format: invocation.flag("format"), quiet: invocation.isOn("quiet")))
        for error in errors { invocation.console.complain("WARNING: \(error.message)") }
    }.aliased("list")

    private static let inspect = Command(
        "inspect", "Display detailed information on one or more contexts", usage: "[OPTIONS] [CONTEXT...]",
        arguments: .any, flags: [Inspection.formatFlag]
    ) { invocation in
        var invocation = invocation
        if invocation.arguments.isEmpty { invocation.arguments = [try current(invocation)] }
        let resolver = EndpointResolver(invocation)
        try await Inspection.run(invocation) { name in
            let context = try resolver.context(named: name)
            let files = context.tlsFiles.keys.sorted().map { JSONValue.string($0) }
            let paths = [
                ("MetadataPath", resolver.store.metadataDirectory(name)),
                ("TLSPath", resolver.store.tlsDirectory(name)),
            ]
            let storage = paths.map { JSONMember($0, name == DockerContext.defaultName ? "<IN MEMORY>" : .string($1)) }
            return context.document
                .setting("TLSMaterial", to: .object(files.isEmpty ? [] : [JSONMember("docker", .array(files))]))
                .setting("Storage", to: .object(storage))
        }
    }

    private static let show = Command("show", "Print the name of the current context") { invocation in
        invocation.console.print(try current(invocation))
    }

    private static let use = Command(
        "use", "Set the current context, for Docker's client too", usage: "CONTEXT", arguments: .exactly(1)
    ) { invocation in
        let (store, name) = (EndpointResolver(invocation).store, invocation.arguments[0])
        if name != DockerContext.defaultName { _ = try store.load(name) }
        try store.setCurrent(name)
        invocation.console.print(name)
        invocation.console.complain("Current context is now \"\(name)\"")
        let overriding = ["SWARM_HOST", "DOCKER_HOST", "DOCKER_CONTEXT"].first {
            invocation.environment[$0]?.isEmpty == false
        }
        guard let overriding, try current(invocation) != name else { return }
        invocation.console.complain(
            "Warning: \(overriding) environment variable overrides the active context. To use \"\(name)\", either set "
                + "the global --context flag, or unset \(overriding) environment variable.")
    }

    private static let remove = Command(
        "rm", "Remove one or more contexts", usage: "[OPTIONS] CONTEXT [CONTEXT...]", arguments: .atLeast(1),
        flags: [Flag("force", short: "f", .bool, "Force the removal of a context in use")]
    ) { invocation in
        let (store, isForced) = (EndpointResolver(invocation).store, invocation.isOn("force"))
        try await forEachArgument(invocation) { name in
            guard name != DockerContext.defaultName else {
                throw CommandFailure("context \"default\" cannot be removed")
            }
            guard isForced || store.contains(name) else { throw CommandFailure("context \"\(name)\" does not exist") }
            if try store.current()?.name == name {
                guard isForced else {
                    throw CommandFailure("context \"\(name)\" is in use, set -f flag to force remove")
                }
                try store.setCurrent(DockerContext.defaultName)
            }
            try store.remove(name)
            return name
        }
    }.aliased("remove")

    private static let export = Command(
        "export", "Export a context to a tar archive", usage: "CONTEXT [FILE|-]", arguments: .between(1...2)
    ) { invocation in
        let name = invocation.arguments[0]
        let archive = try ContextArchive.encode(EndpointResolver(invocation).context(named: name))
        let path = invocation.arguments.dropFirst().first ?? name + ".dockercontext"
        guard path != "-" else {
            guard !invocation.console.isTerminal else {
                throw CommandFailure("cowardly refusing to export to a terminal, specify a file path")
            }
            return invocation.console.write(bytes: archive)
        }
        guard LocalFile.isPlain(path) == nil else { throw CommandFailure("failed to export to \(path): file exists") }
        try PrivateFile.write(archive, to: path)
        invocation.console.complain("Written file \"\(path)\"")
    }

    private static let importing = Command(
        "import", "Import a context from a tar archive", usage: "NAME FILE|-", arguments: .exactly(2)
    ) { invocation in
        let (store, name) = (EndpointResolver(invocation).store, invocation.arguments[0])
        try requireUnused(name, store)
        var context = try ContextArchive.decode(try TextFile.bytes(invocation.arguments[1]))
        context.name = name
        try store.save(context)
        report("imported", name, invocation)
    }

    private static func current(_ invocation: Invocation) throws -> String {
        let selection = try EndpointResolver(invocation).selection(warn: invocation.console.complain)
        if let note = selection.note { invocation.console.complain(note) }
        return selection.context
    }

    private static func requireUnused(_ name: String, _ store: ContextStore) throws {
        try DockerContext.validate(name: name)
        guard !store.contains(name) else { throw CommandFailure("context \"\(name)\" already exists") }
    }

    private static func report(_ action: String, _ name: String, _ invocation: Invocation) {
        invocation.console.print(name)
        invocation.console.complain("Successfully \(action) context \"\(name)\"")
    }
}
