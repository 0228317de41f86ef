import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel

/// A client's question about the image of a service that it is about to write.
struct ImageQuestion {
    private static let maximumSpecBytes: Int = 8 << 20

    let spec: ServiceSpec
    let store: ObjectStore
    /// The request's login, or else the one that the service has stored.
    let login: String?

    init(_ request: Request, _ api: NodeAPI) async throws {
        let body: ByteBuffer = try await request.body.collect(upTo: Self.maximumSpecBytes)
        guard let spec = try? JSONDecoder().decode(ServiceSpec.self, from: Data(body.readableBytesView)) else {
            throw SwarmError(.invalidArgument, "cannot find the image: the body must be a service's spec in JSON")
        }
        let stack: String? = spec.labels?[StackLabel.namespace]
        if !request.principal.covers(stack: stack) {
            try request.requireAllStacks(to: "look for the image of a service outside its stacks")
        }
        let store: ObjectStore = try await api.read()
        var login: String? = request.head.headers.first(name: "x-registry-auth")
        // A stored login goes only to the registry that it is for.
        if login == nil, let old = store.services.named(spec.name), old.spec.labels?[StackLabel.namespace] == stack,
            Self.registry(of: old.spec) == Self.registry(of: spec)
        {
            login = old.registryAuth
        }
        (self.spec, self.store, self.login) = (spec, store, login)
    }

    private static func registry(of spec: ServiceSpec) -> String? {
        ImageReference(spec.taskTemplate.containerSpec?.image ?? "")?.domain
    }
}
