import ContainerdRuntime
import DockerAPI
import EngineHTTP
import NIOHTTP1
import NodeStreams
import SwarmCore
import SwarmModel

/// Lets a manager serve requests for the containers of other nodes, and lets this node serve those of managers.
enum RemoteTaskRoutes {
    /// Call this after Docker's routes have been added.
    static func add(to router: inout Router, _ api: NodeAPI) {
        TerminalRoute(api) { await (api.runtime as? ContainerdRuntimeService)?.hangUpExec($0) }.add(to: &router)
        PortForwardRoute(api) { try await LoopbackConnection.open(port: $0, in: $1) }.add(to: &router)
        let server = ForwardedRequestServer(router.keeping(where: RemoteContainerLookup.isForwarded))
        api.node.streams.server.serve { try await server.serve($0) }
        let (lookup, client) = (RemoteContainerLookup(api), api.node.streams.client)
        router.wrap(where: RemoteContainerLookup.isForwarded) { local in
            { request in
                guard let container = await lookup.find(request) else { return try await local(request) }
                return try await forward(request, to: container, client)
            }
        }
    }

    private static func forward(
        _ request: Request, to container: RemoteContainer, _ client: StreamClient
    ) async throws -> Response {
        let place = "the container is on node \(container.hostname)"
        guard !container.isNodeDown else { throw APIError(.serviceUnavailable, "\(place), which is down") }
        do {
            let stream = try await client.open(to: container.nodeID, isUrgent: request.principal.has(.exec))
            return try await RequestForwarding(over: stream).forward(request, segments: container.segments)
        } catch let error as SwarmError {
            guard error.code == .unimplemented else {
                throw APIError(.serviceUnavailable, "\(place), and the request to that node failed: \(error)")
            }
            throw APIError(
                .notImplemented,
                "\(place), whose swarmd is too old to serve it through a manager: upgrade that node, or run the "
                    + "command there")
        }
    }
}
