import APITypes
package import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
package import SwarmNode

/// The routes for tokens and certificate roles, and `GET /swarmd/whoami`.
package struct AccessRoutes: Sendable {
    private static let bodyBytesMax = 64 << 10

    private let node: any ControlPlane

    package init(_ node: any ControlPlane) { self.node = node }

    package func add(to router: inout Router) {
        router.on(.GET, "/swarmd/whoami", access: .viewer, stacks: .shared, mayBlock: false) { request in
            var caller = CallerDescription(request.principal)
            if case .token(let id, _) = request.principal.credential {
                caller.expiresAt = try await node.snapshot().resources[id]?.spec.payload(as: AccessToken.self).expiresAt
            }
            return try .report(caller)
        }
        addTokens(to: &router)
        addCertificateRoles(to: &router)
    }

    private func addTokens(to router: inout Router) {
        router.on(.GET, "/swarmd/tokens", access: .admin) { _ in
            let tokens = try await node.read().resources(ofKind: AccessToken.kind)
            return try .report(tokens.map { try TokenDescription($0, at: node.now()) }.sorted { $0.name < $1.name })
        }
        router.on(.GET, "/swarmd/tokens/{id}", access: .admin) { request in
            try .report(TokenDescription(await findToken(request.capture("id")), at: node.now()))
        }
        router.on(.POST, "/swarmd/tokens", access: .admin) { request in
            let asked = try await Self.decode(RoleGrant.self, request, fields: RoleGrant.CodingKeys.allCases)
            let secret = TokenSecret()
            var token = try asked.token(secret, at: node.now())
            token.createdBy = request.principal.description
            try token.inheritSession(of: request.principal, in: await node.read(), at: node.now())
            let spec = try CustomResourceSpec(name: asked.name, token)
            try spec.validate()
            guard case .created(let id, _) = try await submit(.create(spec), for: request) else {
                throw SwarmError(.internal, "the leader did not name the new token")
            }
            var response = try Response.report(["ID": id, "Name": asked.name, "Token": secret.text], .created)
            response.headers.add(name: "Cache-Control", value: "no-store")
            return response
        }
        router.on(.DELETE, "/swarmd/tokens/{id}", access: .admin) { request in
            let token = try await findToken(request.capture("id"))
            try await submit(.remove(kind: AccessToken.kind, id: token.id), for: request)
            return Response(.noContent)
        }
    }

    /// The common name travels in the body and in the query, because it may contain slashes.
    private func addCertificateRoles(to router: inout Router) {
        router.on(.GET, "/swarmd/certificate-roles", access: .admin) { _ in
            let entries = AccessTable(try await node.read()).contents.certificates
            return try .report(entries.map(RoleGrant.init).sorted { $0.name < $1.name })
        }
        router.on(.POST, "/swarmd/certificate-roles", access: .admin) { request in
            let entry = try await Self.decode(RoleGrant.self, request, fields: RoleGrant.certificateFields).entry()
            let name = ClientCertificateRole.resourceName(of: entry.commonName)
            let spec = try CustomResourceSpec(name: name, entry)
            if var old = try await node.read().resource(ofKind: ClientCertificateRole.kind, named: name) {
                try old.spec.setPayload(entry)
                try await submit(.update(id: old.id, version: old.version.index, old.spec), for: request)
            } else {
                try await submit(.create(spec), for: request)
            }
            return Response(.noContent)
        }
        router.on(.DELETE, "/swarmd/certificate-roles", access: .admin) { request in
            let commonName = request.value("name") ?? ""
            let name = ClientCertificateRole.resourceName(of: commonName)
            guard let entry = try await node.read().resource(ofKind: ClientCertificateRole.kind, named: name) else {
                throw SwarmError(.notFound, "the certificate \(commonName.debugDescription) has no role of its own")
            }
            try await submit(.remove(kind: ClientCertificateRole.kind, id: entry.id), for: request)
            return Response(.noContent)
        }
    }

    /// Returns when every node enforces the change.
    @discardableResult
    private func submit(_ change: ResourceRequest, for request: Request) async throws -> ControlResponse {
        let response = try await node.submit(.resource(change), as: request.principal)
        await AccessTableCache.waitForLeases()
        return response
    }

    /// Finds a token by its ID or its name.
    private func findToken(_ text: String) async throws -> CustomResource {
        let store = try await node.read()
        if let token = store.resources[text], token.spec.kind == AccessToken.kind { return token }
        guard let token = store.resource(ofKind: AccessToken.kind, named: text) else {
            throw SwarmError(.notFound, "token \(text) not found")
        }
        return token
    }

    /// An unknown field is refused: a misspelled `Stacks` would otherwise give the role on the whole swarm.
    private static func decode<Body: Decodable>(
        _ type: Body.Type, _ request: Request, fields: [some CodingKey]
    ) async throws -> Body {
        let data = Data(try await request.body.collect(upTo: bodyBytesMax).readableBytesView)
        let names = fields.map(\.stringValue)
        guard let given = try? JSONDecoder().decode([String: WellFormed].self, from: data),
            given.keys.allSatisfy(names.contains), let body = try? JSONDecoder().decode(type, from: data)
        else {
            throw SwarmError(
                .invalidArgument,
                "invalid request: send a JSON object with Name and Role. The fields are "
                    + "\(names.joined(separator: ", ")). Stacks is a list of strings, and the others are strings")
        }
        return body
    }
}
