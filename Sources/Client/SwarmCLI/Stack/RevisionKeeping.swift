import Compose
import FoundationEssentials
import SwarmClient
import SwarmCore
import SwarmModel

#if canImport(Glibc)
    import Glibc
#endif

/// Keeps deployments as configs of the swarm.
enum RevisionKeeping {
    /// Keeps a revision; warns where it cannot be kept, which is no reason not to deploy.
    static func keep(
        _ revision: Revision, origin: String, source: String?, after history: OutcomeHistory = OutcomeHistory(),
        _ invocation: Invocation
    ) async throws {
        let encoded = Data(try JSONValue(encoding: revision).compact.utf8)
        guard let name = RevisionConfig.name(stack: revision.stack, number: revision.number),
            encoded.count <= Revision.bytesMax
        else {
            let reason =
                encoded.count > Revision.bytesMax
                ? "it is \(encoded.count) bytes long, and at most \(Revision.bytesMax) are kept"
                : "the stack's name is too long"
            invocation.console.complain(
                "this deployment is not kept as a revision, so `stack rollback` cannot restore it: \(reason)"
            )
            return
        }
        var labels = RevisionConfig.labels(
            stack: revision.stack, number: revision.number,
            author: invocation.hosted == nil ? author(invocation.environment) : "dashboard", origin: origin)
        labels[StackLabel.source] = source
        labels[RevisionOutcome.label] = RevisionOutcome.unknown.labelValue
        labels[RevisionOutcome.predecessorLabel] = history.newest.map { history[$0].labelValue }
        let body = ConfigSpec(name: name, labels: labels, data: encoded.base64EncodedString())
        do throws(SwarmError) {
            _ = try await invocation.client.create("/configs/create", body: body)
        } catch {
            guard error.code == .conflict else { throw error }
            throw CommandFailure(
                "another client is deploying stack \(revision.stack): check `swarmctl stack history`, then deploy "
                    + "again to overwrite its changes")
        }
    }

    /// Applies `edit` to the newest labels in each attempt, since a reader of the history may write an outcome.
    static func relabel(
        _ config: Config, _ client: EngineClient, edit: (inout [String: String]) -> Void
    ) async throws(SwarmError) {
        try await VersionedWrite.run(
            from: config,
            reread: { _ throws(SwarmError) in try await client.get("/configs/\(config.id)", as: Config.self) },
            write: { current throws(SwarmError) in
                var labels: [String: String] = current.spec.labels ?? [:]
                edit(&labels)
                try await client.updateConfig(current, labels: labels)
            })
    }

    /// Removes the revision of a refused deployment, unless a request took effect although it seemed to fail.
    static func discard(
        _ number: Int, of stack: String, ifStill before: StackSnapshot, _ client: EngineClient
    ) async throws {
        let now = try await StackSnapshot.read(stack, client)
        guard now.state.services.map(\.spec) == before.state.services.map(\.spec),
            let record = now.revisions.last, record.revision.number == number
        else { return }
        try await client.remove("config", record.config.id)
        for secret in SourceKeeping.unused(of: stack, in: now.state, without: [record]) {
            try await client.remove("secret", secret.id)
        }
    }

    /// `user@host`, as this machine knows them.
    static func author(_ environment: [String: String]) -> String {
        let names = ["SUDO_USER", "USER", "LOGNAME"].compactMap { environment[$0] }.filter { !$0.isEmpty }
        return "\(names.first ?? "uid \(getuid())")@\(ProcessInfo.processInfo.hostName)"
    }
}

/// Removes what deployments leave behind: revisions beyond those that are kept, then versions that nothing needs.
enum StackCleanup {
    static func run(_ stack: String, _ client: EngineClient) async throws {
        let snapshot = try await StackSnapshot.read(stack, client)
        let old = snapshot.revisions.dropLast(Revision.keptMax)
        for record in old { try await remove("config", record.config.id, client) }
        for secret in SourceKeeping.unused(of: stack, in: snapshot.state, without: Array(old)) {
            try await remove("secret", secret.id, client)
        }
        let kept = snapshot.revisions.suffix(Revision.keptMax).map(\.revision)
        let ofRevisions = StackNeeds(services: [], tasks: [], revisions: kept)
        // In the common case a revision needs every version, and nothing more is asked.
        let candidates =
            StackVersions.superseded(secrets: snapshot.state.secrets, stack, needs: ofRevisions).count
            + StackVersions.superseded(configs: snapshot.state.configs, stack, needs: ofRevisions).count
        guard candidates > 0 else { return }
        let needs = StackNeeds(services: try await client.services(), tasks: try await client.tasks(), revisions: kept)
        for secret in StackVersions.superseded(secrets: snapshot.state.secrets, stack, needs: needs) {
            try await remove("secret", secret.id, client)
        }
        for config in StackVersions.superseded(configs: snapshot.state.configs, stack, needs: needs) {
            try await remove("config", config.id, client)
        }
    }

    /// Somebody may have taken it into use, or away, in this moment: the next deployment looks again.
    private static func remove(_ kind: String, _ id: String, _ client: EngineClient) async throws {
        do throws(SwarmError) {
            try await client.remove(kind, id)
        } catch {
            guard [.notFound, .invalidArgument, .conflict].contains(error.code) else { throw error }
        }
    }
}
