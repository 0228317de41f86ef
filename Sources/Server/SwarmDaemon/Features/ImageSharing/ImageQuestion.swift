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
        self.init(spec, login: request.head.headers.first(name: "x-registry-auth"), in: try await api.read())
    }

    /// The caller must have the right to the spec's stack.
    init(_ spec: ServiceSpec, login: String?, in store: ObjectStore) {
        self.spec = spec
        self.store = store
        // A stored login goes only to the registry that it is for.
        if login == nil, let old = store.services.named(spec.name),
            old.spec.labels?[StackLabel.namespace] == spec.labels?[StackLabel.namespace],
            Self.registry(of: old.spec) == Self.registry(of: spec)
        {
            self.login = old.registryAuth
        } else {
            self.login = login
        }
    }

    private static func registry(of spec: ServiceSpec) -> String? {
        ImageReference(spec.taskTemplate.containerSpec?.image ?? "")?.domain
    }
}
