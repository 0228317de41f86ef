import DockerAPI
import Dispatching
import EngineHTTP
import Execution
import HostSystem
import Monitoring
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization

/// Lists the targets for a scraper, and has each target's node read its page. None of these routes is in the API.
final class ScrapeRoutes: Sendable {
    /// Below Prometheus' default, so that it shows the reason.
    private static let timeout: Duration = .seconds(9)
    /// So that one service that hangs cannot take all of its stack's streams.
    private static let maximumPerService: Int = 32

    private let view: NodeView
    private let context: NodeContext
    /// By service.
    private let waiting: Mutex<[ObjectID: Int]> = Mutex([:])

    init(_ context: NodeContext, _ view: NodeView) { (self.context, self.view) = (context, view) }

    /// What a scraper finds on its loopback interface.
    func router(for grant: APIGrant, port: UInt16, streams: StreamClient) -> Router {
        var router: Router = Router(versions: APIVersion(1, 0)...APIVersion(1, 999)) { identity, _ in
            Principal(identity, role: grant.role, credential: .service(name: grant.service), stacks: grant.stacks)
        }
        router.on(.GET, "/targets", access: .viewer, stacks: .filtered) { request in
            await Self.explained { try .report(await self.targets(request).groups(at: "127.0.0.1:\(port)")) }
        }
        router.on(.GET, "/targets/{id}", access: .viewer, stacks: .filtered) { request in
            await Self.explained { try await self.relay(request, streams) }
        }
        return router
    }

    /// What a node serves to managers, who have checked the labels and the caller.
    func addForwarded(to router: inout Router) {
        router.on(.GET, "/targets/{id}/{page}", access: .viewer, stacks: .filtered) { request in
            guard let page = HTTPProbeTarget(request.capture("page")) else { return Response(.badRequest) }
            return try await self.read(page, of: request.capture("id"))
        }
    }

    /// It reads this manager's copy, so scraping goes on without a quorum.
    private func targets(_ request: Request) async throws -> ScrapeTargets {
        guard await view.isManager else {
            throw SwarmError(.unavailable, "only managers know the targets: add the constraint node.role==manager")
        }
        return ScrapeTargets(await view.store, for: request.principal)
    }

    private func relay(_ request: Request, _ streams: StreamClient) async throws -> Response {
        let id: ObjectID = request.capture("id")
        let (service, node, page) = try await targets(request).find(id)
        let count: Int = waiting.withLock {
            $0[service, default: 0] += 1
            return $0[service] ?? 0
        }
        defer { waiting.withLock { $0[service] = $0[service].flatMap { $0 > 1 ? $0 - 1 : nil } } }
        guard count <= Self.maximumPerService else {
            throw SwarmError(.resourceExhausted, "\(Self.maximumPerService) tasks of the service have yet to answer")
        }
        var response: Response
        if await view.nodeID == node {
            response = try await read(page, of: id)
        } else {
            if await view.store.isNodeDown(node) { throw SwarmError(.unavailable, "the task's node is down") }
            let owner = PoolOwner(stack: await view.store.services[service]?.spec.labels?[StackLabel.namespace])
            response = try await RequestForwarding(over: streams.open(to: node, isUrgent: false, for: owner))
                .forward(request, segments: ["targets", id, page.description])
        }
        // A scraper that stops reading must not hold the page.
        if case .stream(let produce) = response.body {
            response.body = .stream { writer in
                let timer: Task<Void, any Error> = Task {
                    try await Task.sleep(for: Self.timeout)
                    writer.abort()
                }
                defer { timer.cancel() }
                try await produce(writer)
            }
        }
        return response
    }

    private func read(_ page: HTTPProbeTarget, of id: ObjectID) async throws -> Response {
        let (location, owner) = try await location(of: id)
        return try await Deadline.run(within: Self.timeout, "the task") { () async throws(SwarmError) -> Response in
            do {
                let prober: SocketProber = SocketProber(hostAddresses: { [] })
                return try await TaskPage.fetch(page, over: prober.connect(to: page.port, at: location), for: owner)
            } catch {
                let reason: String = (error as? ProbeConnection.Failure)?.reason ?? "\(error)"
                throw SwarmError(.unavailable, "cannot read \(page): \(reason)")
            }
        }
    }

    private func location(of id: ObjectID) async throws -> (ProbeTarget.Location, PoolOwner) {
        let tasks: TaskList = await view.assignedTasks
        guard let task = tasks.first(where: { $0.id == id }), let container = await view.containerID(ofTask: id),
            let info = try? await context.runtime.inspect(container), info.state == .running, let pid = info.pid
        else { throw SwarmError(.unavailable, "the task is not running") }
        var namespace: String = "/proc/\(pid)/ns/net"
        if case .namespace(let path)? = info.request?.network { namespace = path }
        let owner: SwarmTask = tasks.first { $0.id == task.partnerID } ?? task
        let addresses: [String] = (owner.networksAttachments ?? []).compactMap {
            $0.addresses?.first?.address.description
        }
        let stack: String? = task.serviceLabels?[StackLabel.namespace]
        return (.container(id: container, namespace: namespace, addresses: addresses), PoolOwner(stack: stack))
    }

    /// Prometheus shows only the status line of a failed scrape, so the reason goes there too.
    private static func explained(_ body: () async throws -> Response) async -> Response {
        do { return try await body() } catch {
            let reason: String = (error as? APIError)?.message ?? "\(error)"
            let bytes: [UInt8] = reason.utf8.prefix(200).filter { (0x20..<0x7f).contains($0) }
            let code: UInt = (error as? SwarmError)?.code == .notFound ? 404 : 502
            return .error(.custom(code: code, reasonPhrase: String(decoding: bytes, as: UTF8.self)), reason)
        }
    }
}
