import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Keeps the secret with a deployment's files for as long as a revision names it.
enum SourceKeeping {
    /// Creates the secret if it is new, and then runs `link`, which names it in a revision.
    static func store(_ source: SecretSpec?, _ client: EngineClient, link: () async throws -> Void) async throws {
        guard let source, source.data != nil else { return try await link() }
        let id: ObjectID = try await client.create("/secrets/create", body: source).id
        do { try await link() } catch let refusal as CommandFailure {
            // After any other error the revision may exist. The next deployment removes what is left.
            try? await client.remove("secret", id)
            throw refusal
        }
    }

    /// For files that have changed without effect, as in a comment.
    static func replace(in record: RevisionRecord, with source: SecretSpec?, _ client: EngineClient) async throws {
        guard let source, source.name != record.source else { return }
        try await store(source, client) {
            try await RevisionKeeping.relabel(record.config, client) { $0[StackLabel.source] = source.name }
        }
    }

    static func unused(of stack: String, in state: StackState, without removed: [RevisionRecord]) -> [Secret] {
        let gone: Set<ObjectID> = Set(removed.map(\.config.id))
        let named: [String] = RevisionConfig.all(of: stack, in: state).filter { !gone.contains($0.id) }
            .compactMap { $0.spec.labels?[StackLabel.source] }
        return state.secrets.filter {
            $0.spec.labels?[StackLabel.namespace] == stack && $0.spec.labels?[StackLabel.source] != nil
                && !named.contains($0.spec.name)
        }
    }
}
