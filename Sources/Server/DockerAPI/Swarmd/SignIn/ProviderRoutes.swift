import APITypes
import EngineHTTP
import LibCrypto
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The routes with which an admin manages identity providers.
struct ProviderRoutes: Sendable {
    private static let path = "/swarmd/identity-providers"
    private static let bodyBytesMax = 128 << 10
    private static let providersMax = 16

    let node: any ControlPlane
    let transport: any ProviderTransport

    func add(to router: inout Router) {
        router.on(.GET, Self.path + "/{name}", access: .admin) { request in
            let stored = try IdentityProvider.find(request.capture("name"), in: await node.read())
            var provider = try stored.spec.payload(as: IdentityProvider.self)
            (provider.clientSecret, provider.ticketKey) = (nil, nil)
            return try .report(provider)
        }
        router.on(.POST, Self.path + "/{name}", access: .admin) { request in
            _ = try await node.submit(.resource(change(for: request)), as: request.principal)
            return Response(.noContent)
        }
        router.on(.DELETE, Self.path + "/{name}", access: .admin) { request in
            let id: ObjectID = try IdentityProvider.find(request.capture("name"), in: await node.read()).id
            _ = try await node.submit(.resource(.remove(kind: IdentityProvider.kind, id: id)), as: request.principal)
            await AccessTableCache.waitForLeases()
            return Response(.noContent)
        }
    }

    private func change(for request: Request) async throws -> ResourceRequest {
        let name: String = request.capture("name")
        try NameRule.checkFile(name)
        var provider = try IdentityProvider(parsing: Array(buffer: await request.body.collect(upTo: Self.bodyBytesMax)))
        let store: ObjectStore = try await node.read()
        let stored: CustomResource? = store.resource(ofKind: IdentityProvider.kind, named: name)
        let old: IdentityProvider? = try stored?.spec.payload(as: IdentityProvider.self)
        guard stored != nil || store.resources(ofKind: IdentityProvider.kind).count < Self.providersMax else {
            throw IdentityProvider.invalid("a swarm can have \(Self.providersMax) providers: remove one first")
        }
        provider.ticketKey = SecureRandom.bytes(AES256GCM.keyByteCount)
        if let old, old.issuer == provider.issuer, old.clientID == provider.clientID {
            provider.clientSecret = provider.clientSecret ?? old.clientSecret
        }
        if provider.clientSecret == "" { provider.clientSecret = nil }
        // Rules can be changed while the provider is down.
        if old?.issuer != provider.issuer || old?.offeredFlows != provider.offeredFlows {
            do { try await probe(provider) } catch { throw IdentityProvider.invalid(error.description) }
        }
        guard var stored else { return .create(try CustomResourceSpec(name: name, provider)) }
        try stored.spec.setPayload(provider)
        return .update(id: stored.id, version: stored.version.index, stored.spec)
    }

    private func probe(_ provider: IdentityProvider) async throws(SwarmError) {
        let metadata = try await ProviderMetadata(fetching: provider.issuer, with: transport)
        guard !metadata.keys.isEmpty else {
            throw SwarmError(.unavailable, "\(provider.issuer) needs a key for ES256, or one of 2048 bits for RS256")
        }
        for flow in provider.offeredFlows where flow != .exchange { _ = try metadata.start(of: flow) }
    }
}
