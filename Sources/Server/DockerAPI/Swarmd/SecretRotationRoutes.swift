import EngineHTTP
import NIOHTTP1
import SwarmModel
import SwarmNode

struct SecretRotationRoutes: Sendable {
    let engine: EngineRoutes

    func add(to router: inout Router) {
        router.on(.POST, "/swarmd/secrets/{id}/rotate", access: .deployer, stacks: .filtered) { request in
            let found = try await engine.ownSecret(request)
            let data = try await request.decode(SecretSpec.self).data ?? ""
            try await engine.node.perform(SecretRotation.command(for: found, data: data), as: request.principal)
            return Response(.noContent)
        }
        router.on(.GET, "/swarmd/secrets/{id}/users", access: .viewer, stacks: .filtered) { request in
            let visible = try await engine.visible(to: request)
            let rotation = SecretRotation(of: try visible.secret(request.capture("id")), in: visible.store)
            return try .report(rotation.users(shownTo: request.principal))
        }
    }
}
