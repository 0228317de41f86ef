import ContainerdRuntime
import DockerAPI
import EngineHTTP
import NIOHTTP1
import SwarmCore
import SwarmModel

/// Lets a manager serve requests for the containers of other nodes, and lets this node serve those of managers.
enum RemoteTaskRoutes {
    /// Routes that need the container's own node. Their 404 says which node that is.
    private static let localRoutes: Set<String> = [
        "POST /containers/{id}/stop", "POST /containers/{id}/kill", "POST /containers/{id}/restart",
        "POST /containers/{id}/attach", "DELETE /containers/{id}",
    ]

    /// Call this after Docker's routes have been added.
    static func add(to router: inout Router, _ api: NodeAPI, _ streams: PeerStreams) {
        TerminalRoute(api) { await (api.runtime as? ContainerdRuntimeService)?.hangUpExec($0) }.add(to: &router)
        PortForwardRoute(api) { try await LoopbackConnection.open(port: $0, in: $1) }.add(to: &router)
        var forwarded: Router = router.keeping(where: RemoteContainerLookup.isForwarded)
        api.node.feature(ScrapeFeature.self)?.routes.addForwarded(to: &forwarded)
        let server = ForwardedRequestServer(forwarded)
        streams.server.serve { try await server.serve($0) }
        let (lookup, client) = (RemoteContainerLookup(api), streams.client)
        router.wrap(where: RemoteContainerLookup.isForwarded) { local in
            { request in
                guard let container = await lookup.find(request) else { return try await local(request) }
                return try await forward(request, to: container, client)
            }
        }
        router.wrap(where: isLocalOnly) { local in
            { request in
                do { return try await local(request) } catch let error as SwarmError where error.code == .notFound {
                    guard let container = await lookup.find(request) else { throw error }
                    throw APIError(
                        .notFound,
                        "\(error) (it is a task's container on node \(container.hostname): run the command on that "
                            + "node, or change the task's service)")
                }
            }
        }
    }

    private static func isLocalOnly(_ route: Router.Declaration) -> Bool {
        localRoutes.contains(route.method.rawValue + " " + route.pattern)
    }

    private static func forward(
        _ request: Request, to container: RemoteContainer, _ client: StreamClient
    ) async throws -> Response {
        let place = "the container is on node \(container.hostname)"
        guard !container.isNodeDown else { throw APIError(.serviceUnavailable, "\(place), which is down") }
        do {
            let caller: Principal = request.principal
            let stream = try await client.open(
                to: container.nodeID, isUrgent: caller.has(.exec) && caller.stacks == nil, for: caller.poolOwner)
            return try await RequestForwarding(over: stream).forward(request, segments: container.segments)
        } catch let error as SwarmError {
            throw APIError(.serviceUnavailable, "\(place), and the request to that node failed: \(error)")
        }
    }
}
