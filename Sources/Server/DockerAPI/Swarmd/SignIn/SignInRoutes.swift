import APITypes
package import EngineHTTP
import NIOCore
import NIOHTTP1
import Store
package import SwarmCore
import SwarmModel
package import SwarmNode
import Synchronization

/// The routes that turn a provider's identity into a token. Anonymous clients can call them.
package final class SignInRoutes: Sendable {
    private static let bodyBytesMax = 64 << 10

    /// One request to sign in at a provider.
    private struct Attempt {
        let resource: CustomResource
        let provider: IdentityProvider
        let body: JSONValue
        let origin: Principal.Identity

        /// A change of the provider gives every source a new allowance.
        var deviceKey: String { "\(resource.version.index) \(Authenticator.source(of: origin))" }

        func require(_ flow: SignIn.Flow) throws(SwarmError) {
            guard !provider.offeredFlows.contains(flow) else { return }
            throw .signInRefused("\(resource.spec.name) has no \(flow.rawValue) flow: see 'swarmctl auth provider ls'")
        }
    }

    private let node: any ControlPlane
    private let transport: any ProviderTransport
    private let cache: ProviderCache
    private let clock: @Sendable () -> Instant
    private let bySource = Mutex(RateLimiter(burst: 60, interval: .milliseconds(500), keysMax: 4096, overflow: .share))
    private let byProvider = Mutex(RateLimiter(burst: 200, interval: .milliseconds(50), keysMax: 64))
    /// Device flows that nobody has approved, so that one source cannot use up a provider's ration for the manager.
    private let unapproved = Mutex(RateLimiter(burst: 8, interval: .seconds(900), keysMax: 4096, overflow: .share))

    package init(_ node: any ControlPlane, transport: any ProviderTransport, clock: @escaping @Sendable () -> Instant) {
        (self.node, self.transport, self.clock) = (node, transport, clock)
        cache = ProviderCache(transport, clock: clock)
    }

    package func add(to router: inout Router) {
        ProviderRoutes(node: node, transport: transport).add(to: &router)
        router.on(.GET, "/swarmd/sign-in", access: .open, stacks: .shared) { [self] request in
            try admit(request)
            let offers: [SignIn.Offer] = try await node.read().resources(ofKind: IdentityProvider.kind).map {
                SignIn.Offer(name: $0.spec.name, flows: try $0.spec.payload(as: IdentityProvider.self).offeredFlows)
            }
            return try .report(offers.sorted { $0.name < $1.name })
        }
        router.on(.POST, "/swarmd/sign-in/{name}/start", access: .open, stacks: .shared, handler(start))
        router.on(.POST, "/swarmd/sign-in/{name}/finish", access: .open, stacks: .shared, handler(finish))
        router.on(.POST, "/swarmd/sign-in/{name}/exchange", access: .open, stacks: .shared, handler(exchange))
        router.on(.DELETE, "/swarmd/session", access: .viewer, stacks: .shared) { [node] request in
            guard let id = try AccessToken.ofSession(request.principal, in: await node.read())?.id else {
                throw SwarmError(.notFound, "cannot sign out: \(request.principal) did not sign in at a provider")
            }
            let author: Principal = SignInRoutes.author(for: request.principal)
            _ = try await node.submit(.resource(.remove(kind: AccessToken.kind, id: id)), as: author)
            await AccessTableCache.waitForLeases()
            return Response(.noContent)
        }
    }

    /// Who creates or removes a user's own session. The leader takes that from no viewer, nor under a stack limit.
    private static func author(for user: Principal) -> Principal {
        guard user.role > .viewer else {
            return Principal(user.identity, role: .admin, credential: .service(name: "sign-in"))
        }
        var author: Principal = user
        author.stacks = nil
        return author
    }

    private func handler<Body: Encodable & Sendable>(
        _ step: @escaping @Sendable (Attempt) async throws -> Body
    ) -> Router.Handler {
        { [self] request in
            try admit(request)
            let bytes: [UInt8] = Array(buffer: try await request.body.collect(upTo: Self.bodyBytesMax))
            guard let body = try? JSONValue(parsing: bytes), case .object = body else {
                throw SwarmError(.invalidArgument, "cannot sign in: send a JSON object")
            }
            let resource: CustomResource = try IdentityProvider.find(request.capture("name"), in: await node.read())
            let provider: IdentityProvider = try resource.spec.payload(as: IdentityProvider.self)
            let attempt = Attempt(
                resource: resource, provider: provider, body: body, origin: request.principal.identity)
            var response = try Response.report(await step(attempt))
            response.headers.add(name: "Cache-Control", value: "no-store")
            return response
        }
    }

    private func admit(_ request: Request) throws(APIError) {
        let source: String = Authenticator.source(of: request.principal.identity)
        guard bySource.withLock({ $0.admits(source, at: clock()) }) else {
            throw APIError(.tooManyRequests, "too many sign-in requests from this client: wait, and try again")
        }
    }

    private func client(for attempt: Attempt) async throws -> OAuthClient {
        guard byProvider.withLock({ $0.admits(attempt.resource.id, at: clock()) }) else {
            throw APIError(.tooManyRequests, "too many sign-in requests for this provider: wait, and try again")
        }
        let metadata: ProviderMetadata = try await cache.metadata(of: attempt.provider.issuer)
        return OAuthClient(provider: attempt.provider, metadata: metadata, transport: transport)
    }

    private func start(_ attempt: Attempt) async throws -> SignIn.Prompt {
        let redirect: String? = attempt.body["RedirectURL"]?.text
        try attempt.require(redirect == nil ? .device : .browser)
        let oauth: OAuthClient = try await client(for: attempt)
        if let redirect { return try oauth.startInBrowser(returningTo: redirect, at: node.now()) }
        if oauth.metadata.rationsDeviceCodes, !unapproved.withLock({ $0.admits(attempt.deviceKey, at: clock()) }) {
            throw APIError(
                .tooManyRequests, "too many unfinished sign-ins from this client: wait 15 minutes, or use the dashboard"
            )
        }
        return try await oauth.startOnDevice(at: node.now())
    }

    private func finish(_ attempt: Attempt) async throws -> SignIn.Outcome {
        let ticket = try SignInTicket.decrypt(attempt.body["Ticket"]?.text ?? "", for: attempt.provider, at: node.now())
        switch try await client(for: attempt).finish(ticket, callback: attempt.body["Callback"] ?? .null) {
        case .pending(let slowDown): return SignIn.Outcome(slowDown: slowDown)
        case .approved(let token):
            unapproved.withLock { $0.forget(attempt.deviceKey) }
            return try await signIn(attempt, token, nonce: ticket.redirectURL == nil ? nil : ticket.nonce)
        }
    }

    private func exchange(_ attempt: Attempt) async throws -> SignIn.Outcome {
        try attempt.require(.exchange)
        return try await signIn(attempt, IdentityToken(attempt.body["IdentityToken"]?.text ?? ""), nonce: nil)
    }

    private func signIn(_ attempt: Attempt, _ identity: IdentityToken, nonce: String?) async throws -> SignIn.Outcome {
        let (provider, providerName): (IdentityProvider, String) = (attempt.provider, attempt.resource.spec.name)
        let keys: [SigningKey] = try await cache.metadata(of: provider.issuer, toVerify: identity).keys
        let claims: JSONValue = try identity.verifiedClaims(for: provider, keys: keys, nonce: nonce, at: node.now())
        let subject: String = claims["sub"]?.text ?? ""
        guard let grant = ClaimRule.grant(of: provider.rules, to: claims) else {
            throw SwarmError(
                .permissionDenied,
                "sign-in refused: no rule of \(providerName) matches the subject \(subject.quotedExcerpt): "
                    + "\(RuleMismatch.explain(provider.rules, for: claims)). Ask an admin for access")
        }
        let (secret, name) = (TokenSecret(), SessionTable.newName(at: providerName, for: claims))
        let owner = AccessToken.Session(providerID: attempt.resource.id, issuer: provider.issuer, subject: subject)
        var token = AccessToken(secret, role: grant.role, stacks: grant.stacks)
        (token.session, token.issuedAt, token.expiresAt) = (owner, node.now(), node.now() + provider.lifetime)
        token.createdBy = "provider " + providerName
        let spec = try CustomResourceSpec(name: name, token)
        let displaced: [ObjectID] = try SessionTable(await node.read(), at: node.now()).displaced(by: owner)
        let user = Principal(attempt.origin, role: grant.role, credential: .token(id: "", name: name))
        let author: Principal = Self.author(for: user)
        _ = try await node.submit(.resource(.create(spec)), as: author)
        // Another sign-in may have removed them already.
        for id in displaced {
            _ = try? await node.submit(.resource(.remove(kind: AccessToken.kind, id: id)), as: author)
        }
        await AccessTableCache.waitForLeases()
        let seconds: Int64 = provider.lifetime.components.seconds
        return SignIn.Outcome(session: SignIn.Session(name: name, token: secret.text, expiresIn: seconds))
    }
}
