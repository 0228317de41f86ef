import Compose
package import EngineHTTP
import HostSystem
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel

/// The routes that the dashboard needs beside Docker's. They do no work until a client asks.
package struct DashboardRoutes: Sendable {
    private let source: any DashboardSource
    private let feed: ClusterFeed
    private let watches = AsyncPool(
        PoolLimits("watch streams of this manager", places: 416, share: 256, reserved: 32, hold: nil))
    private let usage: UsageCollector
    private let map: MapCollector

    package init(_ source: any DashboardSource) {
        self.source = source
        (feed, usage, map) = (ClusterFeed(source), UsageCollector(source), MapCollector(source))
    }

    /// Records usage from now on, so that there is a history when the page is first opened.
    package func recordUsage() async { await usage.recordAlways() }

    package func add(to router: inout Router) {
        router.on(.GET, "/swarmd/watch", access: .viewer, stacks: .filtered) { try await watch($0) }
        router.on(.GET, "/swarmd/usage", access: .viewer, stacks: .filtered) { request in
            let store = try await source.read()
            let scope = try Self.scope(of: request, in: store) ?? (request.value("tasks") == "true" ? .all : nil)
            return .json(.ok, await usage.current(for: request.visibleStacks, tasksOf: scope, in: store))
        }
        router.on(.GET, "/swarmd/usage/history", access: .viewer, stacks: .filtered) { request in
            let store = try await source.read()
            let scope = try Self.scope(of: request, in: store) ?? .all
            return .json(.ok, await usage.history(for: request.visibleStacks, of: scope, in: store))
        }
        router.on(.GET, "/swarmd/connections", access: .viewer, stacks: .filtered) { request in
            .json(.ok, await map.document(for: request.visibleStacks, in: try await source.read()))
        }
        router.on(.GET, "/swarmd/stack-schema", access: .viewer, stacks: .shared) { _ in .json(.ok, StackSchema.text) }
    }

    package static func addStacks(to router: inout Router, _ source: any DashboardSource, _ runner: OperationRunner) {
        StackRoutes(source: source, runner: runner).add(to: &router)
        OperationRoutes(source: source, runner: runner).add(to: &router)
    }

    private func watch(_ request: Request) async throws -> Response {
        // The first snapshot then has every change that was acknowledged before the request.
        _ = try await source.read()
        let place: AsyncPool.Place
        do { place = try watches.take(for: request.principal.poolOwner) } catch {
            throw APIError(.serviceUnavailable, error.message)
        }
        let audience = Audience(stacks: request.visibleStacks, seesOutput: request.principal.has(.logs))
        // The second header keeps nginx from holding lines back.
        return Response(
            .ok, headers: ["Content-Type": "application/x-ndjson", "X-Accel-Buffering": "no"],
            body: .stream { writer in
                defer { place.release() }
                try await feed.follow(audience, disconnect: writer.abort) { try await writer.write($0) }
            })
    }

    /// The object that the query names. One outside the caller's stacks looks absent.
    private static func scope(of request: Request, in store: ObjectStore) throws(SwarmError) -> UsageScope? {
        let given = request.query.filter { ["service", "stack", "node"].contains($0.name) }
        guard let (kind, name) = given.first else { return nil }
        guard given.count == 1 else { throw SwarmError(.invalidArgument, "give only one of service, stack and node") }
        let stacks = request.visibleStacks
        switch kind {
        case "service":
            let candidates = [store.services[name], store.services.named(name)].compactMap(\.self)
            if let service = candidates.first(where: { stacks.contains($0.stack) }) { return .service(service.id) }
        case "stack":
            if stacks.contains(name), store.services.count(where: { $0.stack == name }) > 0 { return .stack(name) }
        default:
            if let node = store.nodes[name]
                ?? store.nodes.sorted.filter({ $0.description.hostname == name }).preferringMembers.first
            {
                return .node(node.id)
            }
        }
        throw SwarmError(.notFound, "\(kind) \(name) not found")
    }
}

extension Request {
    fileprivate var visibleStacks: VisibleStacks { VisibleStacks(names: principal.stacks) }
}
