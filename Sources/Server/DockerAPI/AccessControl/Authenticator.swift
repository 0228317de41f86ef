package import EngineHTTP
package import NIOHTTP1
package import SwarmCore
package import SwarmModel
import Synchronization

/// What a request without a token gets on one listener.
package enum ListenerPolicy: Sendable, Equatable {
    /// A client that can connect is an admin, or has the role of its client certificate.
    case trustsConnection
    /// It needs a client certificate.
    case needsTokenOrCertificate
    /// It is refused.
    case needsToken
    /// The socket of a service that has a role.
    case service(APIGrant)
}

/// Finds a request's principal from its token, its certificate or its socket.
package final class Authenticator: Sendable {
    /// How long a request waits for a quorum to confirm its token, and how long a stream survives without that.
    package static let defaultTimeout: Duration = .seconds(5)
    /// For this long without a quorum, the metrics port accepts the tokens that it knew, so that alerts can say why.
    package static let scraperGrace: Duration = .seconds(15 * 60)
    /// Of failed authentications, for each source.
    private static let failureLimit = RateLimiter(burst: 30, interval: .seconds(1), keysMax: 4096, overflow: .share)

    private let cache: AccessTableCache
    private let certificates: CertificateLookup
    private let timestamp: @Sendable () -> Timestamp
    private let timeout: Duration
    private let limiter = Mutex(Authenticator.failureLimit)

    package init(
        _ cache: AccessTableCache, timeout: Duration = defaultTimeout,
        timestamp: @escaping @Sendable () -> Timestamp
    ) {
        (self.cache, self.timeout, self.timestamp) = (cache, timeout, timestamp)
        certificates = CertificateLookup(cache)
    }

    /// A copy of the router for one listener.
    package func protect(_ router: Router, _ policy: ListenerPolicy) -> Router {
        var router = router
        router.authenticate = { identity, head in try await self.authenticate(identity, head.headers, policy) }
        router.revocation = self
        return router
    }

    package func authenticate(
        _ identity: Principal.Identity, _ headers: HTTPHeaders, _ policy: ListenerPolicy
    ) async throws -> Principal {
        if let bearer = BearerHeader(headers) {
            // The limit is consulted only after a failure, so a stranger at the same address locks nobody out.
            do throws(APIError) {
                let secret = try bearer.secret()
                let table = if let leased = cache.leased { leased } else { try await table(within: timeout) }
                return try principal(identity, secret, table)
            } catch {
                throw error.status == .unauthorized ? limited(error, identity, policy) : error
            }
        }
        var problem = "this address needs a token"
        switch (policy, identity) {
        case (.service(let grant), _):
            return Principal(
                identity, role: grant.role, credential: .service(name: grant.service), stacks: grant.stacks)
        case (.needsToken, _): break
        case (_, .certificate(let name, _)):
            let entry = await certificates.role(of: name)
            if let role = entry.role { return Principal(identity, role: role, stacks: entry.stacks) }
            problem = "the certificate \(name.debugDescription) has no role, so it needs a token"
        case (.trustsConnection, _): return Principal(identity, role: .admin)
        case (.needsTokenOrCertificate, _): problem += " or a client certificate"
        }
        let refusal = APIError(
            .unauthorized,
            "\(problem): set SWARMCTL_TOKEN, or send 'Authorization: Bearer TOKEN'. "
                + "buildx cannot: set DOCKER_BUILDKIT=0")
        throw MissingCredentials(limited(refusal, identity, policy))
    }

    /// The caller of the metrics port. Scrapers often send all targets one token, so that of another system is ignored.
    package func scraper(
        _ identity: Principal.Identity, _ headers: HTTPHeaders, needsToken: Bool
    ) async throws -> Principal {
        guard let bearer = BearerHeader(headers), needsToken || bearer.isForSwarm else {
            guard needsToken else { return Principal(identity, role: .viewer) }
            throw APIError(.unauthorized, "this node's metrics need a token: send 'Authorization: Bearer TOKEN'")
        }
        do throws(APIError) {
            let secret: TokenSecret = try bearer.secret()
            return try principal(identity, secret, await scraperTable(for: secret))
        } catch {
            throw error.status == .unauthorized ? limited(error, identity, .needsToken) : error
        }
    }

    private func scraperTable(for secret: TokenSecret) async throws(APIError) -> AccessTable {
        do throws(APIError) { return try await table(within: timeout / 2) } catch {
            guard error.status == .serviceUnavailable, let known = cache.recent(within: Self.scraperGrace),
                known.token(for: secret) != nil
            else { throw error }
            return known
        }
    }

    private func principal(
        _ identity: Principal.Identity, _ secret: TokenSecret, _ table: AccessTable
    ) throws(APIError) -> Principal {
        guard let token = table.token(for: secret) else {
            throw APIError(
                .unauthorized,
                "the token is not valid: it was revoked, or it belongs to another swarm or to a session that has ended")
        }
        try checkExpiry(of: token)
        return Principal(
            identity, role: token.payload.role, credential: .token(id: token.id, name: token.name),
            stacks: token.payload.stacks)
    }

    private func confirm(token id: String, named name: String, within limit: Duration) async throws(APIError) {
        guard let token = try await table(within: limit).token(id: id) else {
            throw APIError(.unauthorized, "the token \(name) was revoked")
        }
        try checkExpiry(of: token)
    }

    private func checkExpiry(of token: AccessTable.Token) throws(APIError) {
        guard let expiry = token.payload.expiresAt else { return }
        let now: Timestamp = timestamp()
        let remedy = token.payload.session == nil ? "ask an admin for a new one" : "sign in again"
        // It would last longer by as much as its clock was ahead.
        if let start = token.payload.issuedAt, start > now + .seconds(24 * 3600), !now.isUnset(given: start) {
            throw APIError(
                .unauthorized,
                "the token \(token.name) was issued in the future, at \(start.inWholeSeconds), so its expiry cannot be "
                    + "trusted: correct this node's clock if it is behind, or else \(remedy)")
        }
        guard expiry <= now else { return }
        throw APIError(.unauthorized, "the token \(token.name) expired at \(expiry): \(remedy)")
    }

    private func table(within limit: Duration) async throws(APIError) -> AccessTable {
        do { return try await cache.current(within: limit) } catch {
            throw APIError(
                error.code == .unauthenticated ? .unauthorized : .serviceUnavailable,
                "cannot verify the token: \(error.message)")
        }
    }

    private func limited(_ error: APIError, _ identity: Principal.Identity, _ policy: ListenerPolicy) -> APIError {
        let source =
            if case .service(let grant) = policy { "service \(grant.service)" } else {
                Self.source(of: identity)
            }
        let now = cache.now()
        if limiter.withLock({ $0.admits(source, at: now) }) { return error }
        return APIError(
            .tooManyRequests, "too many failed authentications from this client: wait, and use a valid token")
    }

    /// What a client cannot change by connecting again: its user, or its address without the port.
    static func source(of identity: Principal.Identity) -> String {
        switch identity {
        case .unix(let uid, _, _): "user \(uid)"
        case .certificate(_, let address), .tcp(let address):
            String(address[..<(address.lastIndex(of: ":") ?? address.endIndex)])
        case .daemon: "swarmd"
        }
    }
}

extension Authenticator: RevocationCheck {
    private static let shortestCheckInterval: Duration = .milliseconds(50)
    private static let certificateCheckInterval: Duration = .seconds(2)

    package func applies(to principal: Principal) -> Bool {
        switch (principal.credential, principal.identity) {
        case (.token, _), (nil, .certificate): true
        default: false
        }
    }

    package func confirm(_ principal: Principal) async throws {
        switch (principal.credential, principal.identity) {
        case (.token(let id, let name), _): try await confirm(token: id, named: name, within: timeout)
        case (nil, .certificate(let name, _)):
            let entry = await certificates.role(of: name)
            guard entry.role == principal.role, entry.stacks?.sorted() == principal.stacks else {
                throw APIError(.unauthorized, "the role of the certificate \(name.debugDescription) has changed")
            }
        default: break
        }
    }

    package func waitForRevocation(of principal: Principal) async throws {
        guard case .token(let id, let name) = principal.credential else {
            repeat {
                try await Task.sleep(for: Self.certificateCheckInterval)
            } while (try? await confirm(principal)) != nil
            return
        }
        // An election must not end every stream, so a node that cannot confirm the token keeps trying for a while.
        var deadline = cache.now() + timeout
        while cache.now() < deadline {
            try await Task.sleep(for: max(cache.remainingLease, Self.shortestCheckInterval))
            do throws(APIError) {
                try await confirm(token: id, named: name, within: deadline - cache.now())
                deadline = cache.now() + timeout
            } catch {
                try Task.checkCancellation()
                if error.status == .unauthorized { return }
            }
        }
    }
}
