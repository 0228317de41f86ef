import APITypes
import Edge
import EngineHTTP
import HostSystem
import LibCrypto
import Logging
import NIOCore
import NIOHTTP1
import SwarmCore
import SwarmModel
import SwarmNode

/// What one task of the edge finds on its loopback interface: its configuration, and the answers to ACME challenges.
///
/// Traefik polls, and each poll waits here for the next change.
@NodeLoop
final class TraefikEndpoint {
    /// How long a drain waits for Traefik.
    private static let reloadTimeout: Duration = .seconds(10)
    /// A poll then ends without a change. The edge's service gives Traefik's HTTP provider a longer timeout.
    private static let waitsPerPoll: Int = 30
    private static let wait: Duration = .seconds(2)
    private static let maximumUnconfirmed: Int = 16

    let client: TraefikClient
    private let feed: EdgeFeed
    private let context: NodeContext
    private var server: Task<Void, Never>?
    private var sent: [EdgeFeed.Document: UInt64] = [:]
    /// The versions of the service list that Traefik may be using.
    private var unconfirmed: [UInt64] = []
    private var confirmed: UInt64 = 0
    /// Set after a timeout, so that a Traefik that hangs delays one change, and not each.
    private var isStalled: Bool = false

    init(container: String, password: String, _ feed: EdgeFeed, _ context: NodeContext) {
        client = TraefikClient(namespace: context.facts.namespaceDirectory + "/" + container)
        (self.feed, self.context) = (feed, context)
        // Traefik keeps its connections for challenges open.
        let socket: LoopbackServer = LoopbackServer(
            context: context, namespace: client.namespace, port: EdgeService.providerPort,
            maximumClients: 4 * EdgeDocuments.maximumChallenges)
        server = Task { await socket.serve(router(password: password), for: "a task of the edge") }
    }

    func close() { server.take()?.cancel() }

    /// Returns once Traefik uses none of the servers that the feed has dropped.
    func awaitRemovals() async {
        let needed: UInt64 = await feed.lastRemoval
        guard confirmed < needed, !isStalled else { return }
        let isDone: Bool? = await Deadline.value(within: Self.reloadTimeout) { await self.poll(for: needed) }
        guard isDone == nil else { return }
        isStalled = true
        context.logger.warning("the edge's Traefik is late in loading its routes, and may use tasks that stop")
    }

    private func poll(for needed: UInt64) async -> Bool {
        repeat {
            for version in unconfirmed.filter({ $0 >= needed })
            where await client.uses(version: version) {
                confirmed = version
                return true
            }
            // A task that has yet to start, or has stopped, sends no requests.
            guard await client.isReady else { return true }
        } while await context.clock.sleep(for: .milliseconds(25))
        return false
    }

    // MARK: Requests

    /// Routes can make Traefik connect here too, so all but the challenges need the task's password.
    private func router(password: String) -> Router {
        let login: [UInt8] = Array("Basic ".utf8) + Base64.encode(Array("\(EdgeService.name):\(password)".utf8))
        var router: Router = Router(versions: APIVersion(1, 0)...APIVersion(1, 999)) { identity, head in
            let given: [UInt8] = Array((head.headers.first(name: "Authorization") ?? "").utf8)
            return Principal(identity, role: ConstantTime.areEqual(given, login) ? .admin : .viewer)
        }
        for method in [HTTPMethod.HEAD, .GET] {
            router.on(method, "/_ping", access: .admin) { _ in await self.beginSession() }
        }
        router.on(.GET, "/version", access: .admin) { _ in .json(.ok, #"{"ApiVersion":"1.44"}"#) }
        router.on(.GET, "/networks", access: .admin) { _ in .json(.ok, EdgeDocuments.networks) }
        router.on(.GET, "/services", access: .admin) { _ in await self.next(.services) }
        router.on(.GET, EdgeService.certificatesPath, access: .admin) { _ in await self.next(.certificates) }
        router.on(.GET, EdgeDocuments.challengePath + "{token}", access: .open) { [feed] request in
            let text: String? = EdgeDocuments.challengeResponse(
                to: request.capture("token"), thumbprint: await feed.thumbprint)
            guard let text else { return Response(.notFound) }
            return Response(.ok, headers: ["Content-Type": "text/plain"], body: .bytes(ByteBuffer(string: text)))
        }
        return router
    }

    /// The swarm provider begins with a ping, also after an error in which it may have lost a response.
    private func beginSession() -> Response {
        sent[.services] = nil
        return Response(.ok, headers: ["Api-Version": "1.44"])
    }

    private func next(_ document: EdgeFeed.Document) async -> Response {
        if document == .services { isStalled = false }
        for _ in 0..<Self.waitsPerPoll {
            // Traefik cannot exit while its HTTP provider waits for a response.
            if document == .certificates, sent[document] != nil, await !client.isReady { break }
            if await feed.awaitChange(of: document, after: sent[document], within: Self.wait) { break }
        }
        guard let (version, text) = await feed.current(document) else {
            return .error(.serviceUnavailable, "this node has not reached a manager yet")
        }
        sent[document] = version
        if document == .services, unconfirmed.last != version {
            unconfirmed = unconfirmed.suffix(Self.maximumUnconfirmed - 1) + [version]
        }
        return .json(.ok, text)
    }
}
