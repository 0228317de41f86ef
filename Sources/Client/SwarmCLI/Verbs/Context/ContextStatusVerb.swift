import HostSystem
import SwarmClient
import SwarmCore

/// `swarmctl context status`.
struct ContextStatusVerb: Sendable {
    /// A manager waits up to ten seconds for a leader before it says that there is none.
    private static let defaultLimit: String = "20s"
    private static let unreadableName: String = "(unreadable)"

    static let command: Command = Command(
        "status", "Show the version, nodes, quorum and services in trouble of several swarms",
        usage: "[OPTIONS] [CONTEXT...]", arguments: .any,
        flags: [
            ListFlags.format,
            Flag("timeout", .positiveDuration, "Longest wait for all answers (ns|us|ms|s|m|h)", default: defaultLimit),
        ]
    ) { invocation in
        try await ContextStatusVerb(invocation).run()
    }

    private let invocation: Invocation
    private let resolver: EndpointResolver
    private let limit: Int64
    private let deadline: ContinuousClock.Instant
    /// The only context that gets the token's variable. The current context is not evidence enough of whose it is.
    private let tokenOwner: String?

    private init(_ invocation: Invocation) throws {
        let resolver: EndpointResolver = EndpointResolver(invocation)
        let limit: Int64 = try GoDuration.parse(invocation.flag("timeout") ?? Self.defaultLimit)
        guard limit > 0 else { throw CommandFailure("--timeout must be above 0", status: CommandFailure.usageStatus) }
        (self.invocation, self.resolver, self.limit) = (invocation, resolver, limit)
        deadline = ContinuousClock.now + .nanoseconds(limit)
        tokenOwner = try resolver.isOverridden ? resolver.selection(warn: invocation.console.complain).context : nil
    }

    private func run() async throws {
        let console: Console = invocation.console
        let (names, unreadable): ([String], [SwarmError]) = contexts()
        let listing: SummaryListing = try SummaryListing(
            names: names + unreadable.map { _ in Self.unreadableName }, format: invocation.flag("format"))
        if invocation.environment[BearerToken.variable]?.isEmpty == false, !names.contains(where: { $0 == tokenOwner })
        {
            console.complain(
                "WARNING: \(BearerToken.variable) is not used. Name its context: swarmctl --context NAME context status"
            )
        }
        // A context takes up to six descriptors, and the usual soft limit is 1,024.
        Posix.raiseDescriptorLimit()
        // A reader that leaves must neither keep ssh running nor turn the exit status into 0.
        console.surviveLostOutput()
        console.write(listing.header)
        console.flush()
        var statuses: [SwarmSummary.Status] = []
        try await withThrowingTaskGroup(of: (String, SwarmSummary).self) { group in
            for error in unreadable { group.addTask { (Self.unreadableName, SwarmSummary(failure: error.message)) } }
            for name in names { group.addTask { (name, await self.summary(of: name)) } }
            for try await (name, summary) in group {
                console.write(try listing.text(name, summary))
                console.flush()
                statuses.append(summary.status)
                if console.hasLostOutput { group.cancelAll() }
            }
        }
        let status: Int32 = SwarmSummary.exitStatus(statuses + (console.hasLostOutput ? [.unknown] : []))
        if status != 0 { throw CommandFailure("", status: status) }
    }

    private func contexts() -> (names: [String], unreadable: [SwarmError]) {
        guard invocation.arguments.isEmpty else { return (Set(invocation.arguments).sorted(), []) }
        let (stored, errors): ([DockerContext], [SwarmError]) = resolver.store.list()
        var names: Set<String> = Set(stored.map(\.name))
        if resolver.hasDefaultDaemon || (stored.isEmpty && errors.isEmpty) { names.insert(DockerContext.defaultName) }
        return (names.sorted(), errors)
    }

    private func summary(of name: String) async -> SwarmSummary {
        let client: EngineClient
        do { client = try self.client(for: name) } catch {
            return SwarmSummary(failure: (error as? CommandFailure)?.message ?? "\(error)")
        }
        defer { client.abandon() }
        return await SwarmSummary(asking: { path in await self.get(path, client) })
    }

    private func client(for name: String) throws -> EngineClient {
        var host: EngineHost = try resolver.host(ofContext: name)
        host.configureSSH { ($0.allowsPrompts, $0.isConfined) = (false, true) }
        var token: BearerToken? = try name == tokenOwner ? BearerToken(environment: invocation.environment) : nil
        if token == nil {
            token = try SavedSession(for: host, invocation.environment).token()
        } else if let warning = BearerToken.exposure(on: host) {
            invocation.console.complain(warning)
        }
        return try EngineClient(host: host, token: token, resolvesAlone: true)
    }

    private func get(_ path: String, _ client: EngineClient) async -> Result<JSONValue, SwarmError> {
        let query: Query = path == "/services" ? ["status": "true"] : [:]
        let left: Duration = max(deadline - ContinuousClock.now, .zero)
        let result: Result<JSONValue, SwarmError>? = await Deadline.value(within: left) {
            do throws(SwarmError) { return .success(try await client.json(path, query)) } catch {
                return .failure(error)
            }
        }
        return result ?? .failure(SwarmError(.deadlineExceeded, "no answer within \(GoDuration.format(limit))"))
    }
}
