import APITypes
import DockerAPI
import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import Peering
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// `/swarmd/peers`: links this swarm to others, lists the links and removes them.
enum PeerRoutes {
    private static let maximumBodySize: Int = 64 << 10

    static func add(to router: inout Router, _ api: NodeAPI, _ peering: ClusterPeering) {
        router.on(.GET, "/swarmd/peers", access: .viewer) { _ in try .report(await PeerStatus.list(api)) }
        router.on(.GET, "/swarmd/services/{id}/peer-shares", access: .viewer, stacks: .filtered) { request in
            let store: ObjectStore = try await api.read()
            let service: Service = try Visibility(request.principal, store).service(request.capture("id"))
            return try .report(ShareStatus.list([service.spec], in: store))
        }
        router.on(.POST, "/swarmd/peers/{id}/token", access: .admin) { request in
            let body: PeerRequest = try await body(of: request)
            let token: PeerToken = try await PeerLinking(api, peering, as: request.principal).makeToken(
                for: request.capture("id"), lifetime: PeerToken.lifetime(body.expires), gateways: body.gateways ?? [])
            return try .report(["Token": token.text(), "ExpiresAt": token.expiresAt.description], .created)
        }
        router.on(.POST, "/swarmd/peers/{id}", access: .admin) { request in
            let (name, body) = (request.capture("id"), try await body(of: request))
            try await PeerLinking(api, peering, as: request.principal)
                .add(name, token: PeerToken(text: body.token ?? ""), gateways: body.gateways ?? [])
            return try .report(["Name": name], .created)
        }
        router.on(.DELETE, "/swarmd/peers/{id}", access: .admin) { request in
            try .report([
                "Warnings": await PeerLinking(api, peering, as: request.principal).remove(request.capture("id"))
            ])
        }
    }

    private static func body(of request: Request) async throws -> PeerRequest {
        let buffer: ByteBuffer = try await request.body.collect(upTo: maximumBodySize)
        guard buffer.readableBytes > 0 else { return PeerRequest() }
        guard let body = try? JSONDecoder().decode(PeerRequest.self, from: Data(buffer.readableBytesView)) else {
            throw SwarmError(
                .invalidArgument, "the body must be a JSON object: Token and Expires are strings, Gateways is a list")
        }
        return body
    }
}
