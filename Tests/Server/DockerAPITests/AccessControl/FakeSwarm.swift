import DockerAPI
import EngineHTTP
import NIOHTTP1
import SwarmCore
import SwarmModel
import Synchronization

/// The managers as one node's authenticator sees them, with a clock that the test moves.
final class FakeSwarm: Sendable {
    struct State {
        var contents = AccessTable.Contents()
        var failure: SwarmError?
        var now = Instant.zero
        /// How far the clock moves while the managers answer.
        var delay = Duration.zero
        var fetches = 0
        var saved: [[ClientCertificateRole]] = []
    }

    static let local = Principal.Identity.unix(uid: 0, gid: 0, pid: 1)
    static let noQuorum = SwarmError(.unavailable, "no quorum")

    private let state = Mutex(State())

    @discardableResult
    func with<Value: Sendable>(_ body: (inout State) -> Value) -> Value { state.withLock { body(&$0) } }

    func advance(_ duration: Duration = AccessTableCache.lease) { with { $0.now = $0.now + duration } }

    /// Adds a token, and returns its header.
    func addToken(_ name: String, _ role: Role = .viewer, stacks: [String]? = nil, for life: Duration? = nil) -> String
    {
        let secret = TokenSecret()
        let token = AccessToken(secret, role: role, stacks: stacks, expiresAt: life.map { timestamp + $0 })
        with { $0.contents.tokens.append(AccessTable.Token(id: "id-" + name, name: name, token)) }
        return "Bearer " + secret.text
    }

    func cache(saved: [ClientCertificateRole] = []) -> AccessTableCache {
        AccessTableCache(
            certificates: saved, now: { self.with { $0.now } }, save: { roles in self.with { $0.saved.append(roles) } },
            source: { _ throws(SwarmError) in try self.fetch().get() })
    }

    func authenticator(saved: [ClientCertificateRole] = []) -> Authenticator {
        // No test waits this long: the time only bounds a slow machine.
        Authenticator(cache(saved: saved), timeout: .seconds(50)) { self.timestamp }
    }

    private var timestamp: Timestamp { Timestamp(nanoseconds: with { $0.now.nanoseconds }) }

    private func fetch() -> Result<AccessTable, SwarmError> {
        with { state in
            state.fetches += 1
            state.now = state.now + state.delay
            return state.failure.map { .failure($0) } ?? .success(AccessTable(state.contents))
        }
    }
}

extension Authenticator {
    func principal(
        _ headers: String..., from identity: Principal.Identity = FakeSwarm.local,
        on policy: ListenerPolicy = .trustsConnection
    ) async throws -> Principal {
        try await authenticate(identity, HTTPHeaders(headers.map { ("Authorization", $0) }), policy)
    }

    /// The caller's role, or the status of its refusal.
    func verdict(
        _ headers: String..., from identity: Principal.Identity = FakeSwarm.local,
        on policy: ListenerPolicy = .trustsConnection
    ) async -> String {
        do {
            return try await authenticate(identity, HTTPHeaders(headers.map { ("Authorization", $0) }), policy)
                .role.rawValue
        } catch {
            return "\(((error as? MissingCredentials)?.refusal ?? error as? APIError)?.status.code ?? 0)"
        }
    }
}
