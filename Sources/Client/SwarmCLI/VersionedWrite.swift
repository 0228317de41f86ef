import SwarmClient
import SwarmCore
import SwarmModel

/// Repeats a write that the daemon refuses as "out of sequence".
///
/// The swarm keeps an object's status beside its spec, so the version also changes without any client.
enum VersionedWrite {
    static let maximumAttempts: Int = 5

    /// Calls `write` with `first`, and after each such refusal with what `reread` returns. `reread` gets the refusal,
    /// and throws to give up.
    static func run<Object, Answer>(
        from first: Object, reread: (SwarmError) async throws(SwarmError) -> Object,
        write: (Object) async throws(SwarmError) -> Answer
    ) async throws(SwarmError) -> Answer {
        var current: Object = first
        for _ in 1..<maximumAttempts {
            do {
                return try await write(current)
            } catch {
                guard error.code == .outdatedVersion else { throw error }
                current = try await reread(error)
            }
        }
        return try await write(current)
    }
}

extension EngineClient {
    /// Applies `edit` to the newest spec in each attempt, so another client's change is kept.
    func editNode(_ seen: Node, _ edit: (inout NodeSpec) throws(SwarmError) -> Void) async throws(SwarmError) {
        try await VersionedWrite.run(
            from: seen, reread: { _ throws(SwarmError) in try await node(seen.id) },
            write: { current throws(SwarmError) in
                var spec: NodeSpec = current.spec
                try edit(&spec)
                try await updateNode(current, to: spec)
            })
    }

    /// Applies `edit` to the newest spec in each attempt, so another client's change is kept.
    func editCluster(
        _ seen: Cluster, rotate: ClusterRotation = ClusterRotation(),
        _ edit: (inout ClusterSpec) throws(SwarmError) -> Void = { _ in }
    ) async throws(SwarmError) {
        try await VersionedWrite.run(
            from: seen, reread: { _ throws(SwarmError) in try await cluster() },
            write: { current throws(SwarmError) in
                var spec: ClusterSpec = current.spec
                try edit(&spec)
                try await updateCluster(current, to: spec, rotate: rotate)
            })
    }
}
