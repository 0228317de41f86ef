import DockerAPI
import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import RegistryClient
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The routes of image policies. Without a stack in the path, a change is to the swarm's policy.
struct ImagePolicyRoutes: Sendable {
    private static let maximumSpecBytes = 8 << 20

    let api: NodeAPI
    let services: ServiceImageGate
    let presence: ImagePolicyPresence

    func add(to router: inout Router) {
        let path = "/swarmd/image-policies"
        router.on(.GET, path, access: .viewer, stacks: .filtered) { try await list($0) }
        router.on(.POST, path, access: .admin) { try await set($0, stack: nil) }
        router.on(.POST, path + "/{stack}", access: .admin) { try await set($0, stack: $0.capture("stack")) }
        router.on(.DELETE, path, access: .admin) { try await remove($0, stack: nil) }
        router.on(.DELETE, path + "/{stack}", access: .admin) { try await remove($0, stack: $0.capture("stack")) }
        router.on(.POST, "/swarmd/image-review", access: .deployer, stacks: .filtered) { try await review($0) }
    }

    /// Checks the image of a service's spec, and changes nothing.
    private func review(_ request: Request) async throws -> Response {
        let body = try await request.body.collect(upTo: Self.maximumSpecBytes)
        guard let spec = try? JSONDecoder().decode(ServiceSpec.self, from: Data(body.readableBytesView)) else {
            throw SwarmError(.invalidArgument, "cannot review the image: the body must be a service's spec in JSON")
        }
        let image = spec.taskTemplate.containerSpec?.image ?? ""
        RequestNotes.note("image-review", name: spec.name, labels: spec.labels ?? [:], image: image)
        if !request.principal.covers(stack: spec.labels?[StackLabel.namespace]) {
            try request.requireAllStacks(to: "review the image of a service outside its stacks")
        }
        try await services.review(
            spec, registryAuth: request.head.headers.first(name: "x-registry-auth"), for: request.principal)
        return Response(.noContent)
    }

    private func list(_ request: Request) async throws -> Response {
        var listings: [ImagePolicyListing] = []
        for resource in try await api.read().resources(ofKind: ImagePolicy.kind) {
            let stored = try StoredImagePolicy(resource)
            guard stored.stack == nil || request.principal.covers(stack: stored.stack) else { continue }
            listings.append(
                ImagePolicyListing(stack: stored.stack, updatedAt: resource.updatedAt, policy: stored.policy))
        }
        return try .report(listings.sorted { $0.stack ?? "" < $1.stack ?? "" })
    }

    /// Replaces the whole policy.
    private func set(_ request: Request, stack: String?) async throws -> Response {
        let body = try await request.body.collect(upTo: ImagePolicyDocument.maximumBytes)
        let policy = try ImagePolicyDocument.parse(Array(body.readableBytesView))
        let name = StoredImagePolicy.resourceName(stack: stack)
        guard (try? NameRule.checkFile(name)) != nil else {
            throw ImagePolicy.invalid(
                "the stack's name must have at most 62 of the characters [a-zA-Z0-9-_.], and end in a letter or digit")
        }
        let store: ObjectStore = try await api.read()
        let change: ResourceRequest
        if let old = store.resource(ofKind: ImagePolicy.kind, named: name) {
            change = .update(id: old.id, version: old.version.index, try .init(name: old.spec.name, policy))
        } else {
            change = .create(try CustomResourceSpec(name: name, policy))
        }
        return try await submit(change, request)
    }

    private func remove(_ request: Request, stack: String?) async throws -> Response {
        let name = StoredImagePolicy.resourceName(stack: stack)
        guard let old = try await api.read().resource(ofKind: ImagePolicy.kind, named: name) else {
            throw SwarmError(.notFound, "\(stack.map { "stack \($0)" } ?? "the swarm") has no image policy")
        }
        return try await submit(.remove(kind: ImagePolicy.kind, id: old.id), request)
    }

    private func submit(_ change: ResourceRequest, _ request: Request) async throws -> Response {
        _ = try await api.submit(.resource(change), as: request.principal)
        if let store = try? await api.read() { await presence.notifyNodes(of: store) }
        return Response(.noContent)
    }
}
