import ClusterSecurity
import ContainerdRuntime
import EngineHTTP
import Execution
import HostSystem
import RegistryClient
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Makes this node's calls about shared images, and answers those of other nodes.
@NodeLoop
final class ImageExchange: DaemonFeature, ImagePeers {
    private static let readTimeout: Duration = .seconds(20)
    /// What a call may take beyond the manager's own calls to other nodes.
    private static let margin: Duration = .seconds(1)

    private let directory: ImageDirectory
    private let replicator: ImageReplicator
    private let context: NodeContext
    private let driver: NodeDriver
    private let nodeCalls: NodeCalls
    private var server: ImageServer?
    /// Nil on a node without containerd.
    private(set) var tags: LocalTags?

    init(_ node: NodeParts) {
        (context, driver, nodeCalls) = (node.context, node.driver, node.nodeCalls)
        directory = ImageDirectory(node.view, nodeCalls)
        replicator = ImageReplicator(context, node.view, nodeCalls, directory)
    }

    func start(on host: DaemonHost) async {
        let store: SharedImageStore = SharedImageStore(host.runtime.images)
        server = ImageServer(store: store, clock: context.clock) { node, key throws(SwarmError) in
            try await self.authorize(node, for: key)
        }
        host.calls.on(ImageCalls.inventory) { request, _ throws(SwarmError) in
            try await store.inventory(for: request.image.map(ImageCalls.key))
        }
        host.calls.on(ImageCalls.presence) { name, _ throws(SwarmError) in
            try await store.presence(of: ImageCalls.key(name))
        }
        let copies: OrderedCopies = OrderedCopies(store)
        host.calls.on(ImageCalls.copy) { name, _ throws(SwarmError) in try await copies.make(ImageCalls.key(name)) }
        let (images, tags): (ImageService, LocalTags) = (host.runtime.images, LocalTags(host.runtime.images))
        self.tags = tags
        host.calls.on(ImageCalls.supply) { name, _ throws(SwarmError) in
            try await ImageAccessCheck.supply(of: ImageCalls.key(name), images)
        }
        host.calls.on(ImageCalls.tag) { query, _ throws(SwarmError) in
            try await tags.report(on: ImageCalls.reference(query.tag), digests: query.digests)
        }
        host.calls.on(ImageCalls.tagNote) { note, _ throws(SwarmError) in
            try await note.apply(to: tags)
            return true
        }
        await store.connect(to: self)
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        RollbackImageCheck(api: api).add(to: &router)
        ImageAccessCheck(api: api).add(to: &router)
        TagRoute(api: api).add(to: &router)
    }

    /// Keeps the images that services need on two nodes, until the task is cancelled.
    func run(_ api: NodeAPI) async { await replicator.run() }
    func didCommit(_ commit: Commit) { replicator.note(commit) }

    // MARK: Answering

    func addCalls(to calls: ClusterCallServer) {
        calls.on(ImageCalls.read) { request, caller throws(SwarmError) in
            try await self.read(request, for: caller.principal)
        }
        calls.on(ImageCalls.locate) { [directory] request, caller throws(SwarmError) in
            try await directory.locate(request, for: caller.principal.nodeID)
        }
        calls.on(ImageCalls.authorize) { [directory] request, _ throws(SwarmError) in
            try await directory.authorize(request.node, for: ImageCalls.key(request.image))
        }
        calls.on(ImageCalls.removal) { [directory] query, caller throws(SwarmError) in
            try await directory.objections(to: query, on: caller.principal.nodeID)
        }
        calls.on(ImageCalls.uses) { [directory] query, _ throws(SwarmError) in try await directory.uses(of: query) }
    }

    private func read(_ request: BlobRead, for caller: NodePrincipal) async throws(SwarmError) -> [UInt8] {
        var request: BlobRead = request
        if request.reader != nil { try caller.require(.manager) }
        let reader: String = request.reader ?? caller.nodeID
        if request.holder == driver.nodeID { return try await serve(request, to: reader) }
        try await directory.authorize(reader, for: ImageCalls.key(request.image))
        request.reader = reader
        return try await send(request)
    }

    private func serve(_ request: BlobRead, to node: String) async throws(SwarmError) -> [UInt8] {
        guard let server else { throw SwarmError(.unimplemented, "this node does not share images") }
        return try await server.read(request, for: node)
    }

    private func authorize(_ node: String, for key: ImageKey) async throws(SwarmError) {
        if driver.isManager, directory.isEntitled(node, to: key) { return }
        if driver.isLeader { return try await directory.authorize(node, for: key) }
        let request: ImageCalls.Authorize = ImageCalls.Authorize(image: key.name, node: node)
        try await ManagerClient(driver: driver).call(ImageCalls.authorize, request, timeout: SwarmSession.callTimeout)
    }

    // MARK: Calling

    func locate(_ key: ImageKey, thorough: Bool) async throws(SwarmError) -> ImageLocation? {
        guard driver.session != nil else { return nil }
        let request: ImageCalls.Locate = ImageCalls.Locate(
            image: key.name, architecture: SharedImageStore.architecture, thorough: thorough)
        let timeout: Duration = (thorough ? ImageDirectory.thoroughTimeout : ImageDirectory.quickTimeout) + Self.margin
        return try await Deadline.run(within: thorough ? timeout * 2 : timeout, "the managers") {
            () async throws(SwarmError) in try await self.askLeaderFirst(request, timeout: timeout)
        }
    }

    /// Only the leader knows which copy it has ordered.
    private func askLeaderFirst(_ request: ImageCalls.Locate, timeout: Duration) async throws(SwarmError)
        -> ImageLocation
    {
        if let node = driver.nodeID, driver.isLeader {
            return try await directory.locate(request, for: node)
        }
        return try await ManagerClient(driver: driver).call(ImageCalls.locate, request, timeout: timeout)
    }

    func read(_ request: BlobRead, viaManager: Bool) async throws(SwarmError) -> [UInt8] {
        if request.holder == driver.nodeID { return try await serve(request, to: request.holder) }
        guard viaManager else { return try await send(request) }
        return try await ManagerClient(driver: driver).call(ImageCalls.read, request, timeout: Self.readTimeout)
    }

    func objections(to removal: ImageRemovalQuery) async -> [String: String] {
        guard driver.session != nil || context.paths.hasRecord else { return [:] }
        do throws(SwarmError) {
            guard let node = driver.nodeID else {
                throw SwarmError(.unavailable, "this node is locked or cut off")
            }
            if driver.isManager { return try await directory.objections(to: removal, on: node) }
            return try await ManagerClient(driver: driver)
                .call(ImageCalls.removal, removal, timeout: ImageDirectory.thoroughTimeout + Self.margin)
        } catch {
            // The swarm does not rely on a worker for a tag.
            let names: [String] = removal.removed.map(\.name).filter { ImageKey($0)?.isTag == false }
            let reason: String = "it is in no registry, and no manager could say whether a service needs it (\(error))"
            return Dictionary(names.map { ($0, reason) }) { $1 }
        }
    }

    func uses(of query: ImageUseQuery) async -> [String: ImageUse]? {
        guard driver.session != nil || context.paths.hasRecord else { return [:] }
        if driver.isManager { return try? await directory.uses(of: query) }
        let timeout: Duration = ImageDirectory.quickTimeout + ImageDirectory.thoroughTimeout + Self.margin
        return try? await ManagerClient(driver: driver).call(ImageCalls.uses, query, timeout: timeout)
    }

    private func send(_ request: BlobRead) async throws(SwarmError) -> [UInt8] {
        let client: DirectClient = DirectClient(driver: driver)
        return try await client.call(
            ImageCalls.read, request, to: client.route(to: request.holder), needsManager: false,
            timeout: Self.readTimeout)
    }
}

extension NodeAPI {
    @NodeLoop var localTags: LocalTags? { node.feature(ImageExchange.self)?.tags }
}
