import ClusterSecurity
import ContainerdRuntime
import Execution
import RegistryClient
import SwarmCore
import SwarmNode
import Transport

/// Makes this node's calls about shared images, and answers those of other nodes.
@NodeLoop
final class ImageExchange: ImagePeers {
    private static let readTimeout: Duration = .seconds(20)
    /// What a call may take beyond the manager's own calls to other nodes.
    private static let margin: Duration = .seconds(1)

    let directory: ImageDirectory
    private let context: NodeContext
    private let driver: NodeDriver
    private let nodeCalls: NodeCalls
    private var server: ImageServer?

    init(_ context: NodeContext, _ driver: NodeDriver, _ nodeCalls: NodeCalls) {
        (self.context, self.driver, self.nodeCalls) = (context, driver, nodeCalls)
        directory = ImageDirectory(driver, nodeCalls)
    }

    func share(_ store: SharedImageStore) async {
        server = ImageServer(store: store, clock: context.clock) { node, key throws(SwarmError) in
            try await self.authorize(node, for: key)
        }
        nodeCalls.register(ImageCalls.inventory) { request throws(SwarmError) in
            try await store.inventory(for: request.image.map(ImageCalls.key))
        }
        let copies: OrderedCopies = OrderedCopies(store)
        nodeCalls.register(ImageCalls.copy) { name throws(SwarmError) in try await copies.make(ImageCalls.key(name)) }
        await store.connect(to: self)
    }

    /// Keeps the images that services need on two nodes, until the task is cancelled.
    func replicate() async { await ImageReplicator(context, driver, nodeCalls, directory).run() }

    // MARK: Answering

    func answer(_ call: PeerCall, from caller: NodePrincipal) async throws(SwarmError) -> [UInt8] {
        guard call.name == ImageCalls.read else { return try await answerAsManager(call, from: caller.nodeID) }
        var request: BlobRead = try ClusterCall.decode(BlobRead.self, call.body)
        if request.reader != nil { try caller.require(.manager) }
        let reader: String = request.reader ?? caller.nodeID
        if request.holder == driver.machine?.nodeID { return try await serve(request, to: reader) }
        try await directory.authorize(reader, for: ImageCalls.key(request.image))
        request.reader = reader
        return try await send(request)
    }

    private func answerAsManager(_ call: PeerCall, from node: String) async throws(SwarmError) -> [UInt8] {
        switch call.name {
        case ImageCalls.locate:
            let request: ImageCalls.Locate = try ClusterCall.decode(ImageCalls.Locate.self, call.body)
            return try ClusterCall.encode(await directory.locate(request, for: node))
        case ImageCalls.authorize:
            let request: ImageCalls.Authorize = try ClusterCall.decode(ImageCalls.Authorize.self, call.body)
            try await directory.authorize(request.node, for: ImageCalls.key(request.image))
            return []
        default:
            let query: ImageRemovalQuery = try ClusterCall.decode(ImageRemovalQuery.self, call.body)
            return try ClusterCall.encode(await directory.objections(to: query, on: node))
        }
    }

    private func serve(_ request: BlobRead, to node: String) async throws(SwarmError) -> [UInt8] {
        guard let server else { throw SwarmError(.unimplemented, "this node does not share images") }
        return try await server.read(request, for: node)
    }

    private func authorize(_ node: String, for key: ImageKey) async throws(SwarmError) {
        if driver.isManager, directory.isEntitled(node, to: key) { return }
        let request: ImageCalls.Authorize = ImageCalls.Authorize(image: key.name, node: node)
        _ = try await askManager(ImageCalls.authorize, request, timeout: SwarmSession.callTimeout)
    }

    // MARK: Calling

    func locate(_ key: ImageKey, thorough: Bool) async throws(SwarmError) -> ImageLocation? {
        guard driver.session != nil else { return nil }
        let request: ImageCalls.Locate = ImageCalls.Locate(
            image: key.name, architecture: SharedImageStore.architecture, thorough: thorough)
        let timeout: Duration = (thorough ? ImageDirectory.thoroughTimeout : ImageDirectory.quickTimeout) + Self.margin
        let body: [UInt8] = try await Deadline.run(within: thorough ? timeout * 2 : timeout, "the managers") {
            () async throws(SwarmError) in try await self.askManager(ImageCalls.locate, request, timeout: timeout)
        }
        return try ClusterCall.decode(ImageLocation.self, body)
    }

    func read(_ request: BlobRead, viaManager: Bool) async throws(SwarmError) -> [UInt8] {
        if request.holder == driver.machine?.nodeID { return try await serve(request, to: request.holder) }
        guard viaManager else { return try await send(request) }
        return try await ManagerClient(driver: driver)
            .call(ImageCalls.read, body: ClusterCall.encode(request), timeout: Self.readTimeout)
    }

    func objections(to removal: ImageRemovalQuery) async -> [String: String] {
        guard let node = driver.machine?.nodeID else { return [:] }
        do throws(SwarmError) {
            if driver.isManager { return try await directory.objections(to: removal, on: node) }
            let body: [UInt8] = try await askManager(
                ImageCalls.removal, removal, timeout: ImageDirectory.thoroughTimeout + Self.margin)
            return try ClusterCall.decode([String: String].self, body)
        } catch {
            guard error.code != .unimplemented else { return [:] }
            // The swarm does not rely on a worker for a tag.
            let names: [String] = removal.removed.map(\.name).filter { ImageKey($0)?.isTag == false }
            let reason: String = "it is in no registry, and no manager could say whether a service needs it (\(error))"
            return Dictionary(names.map { ($0, reason) }) { $1 }
        }
    }

    private func send(_ request: BlobRead) async throws(SwarmError) -> [UInt8] {
        guard let machine = driver.machine, let session = driver.session else {
            throw SwarmError(.unavailable, SwarmText.notMember)
        }
        return try await session.links.call(
            PeerCall(name: ImageCalls.read, body: try ClusterCall.encode(request)),
            to: session.complete(machine.route(to: request.holder)), needsManager: false, timeout: Self.readTimeout)
    }

    /// Asks the leader first, because only it knows which copy it has ordered.
    private func askManager(
        _ name: String, _ request: some Encodable & Sendable, timeout: Duration
    ) async throws(SwarmError) -> [UInt8] {
        let body: [UInt8] = try ClusterCall.encode(request)
        if let node = driver.machine?.nodeID, driver.machine?.isLeader == true {
            return try await answerAsManager(PeerCall(name: name, body: body), from: node)
        }
        return try await ManagerClient(driver: driver).call(name, body: body, timeout: timeout)
    }
}
