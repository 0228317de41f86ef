import EngineHTTP
import SwarmCore
import SwarmModel

/// This node's streams to and from other nodes, carried by ``NodeCalls``.
struct PeerStreams: DaemonFeature {
    nonisolated static let call = NodeCall<AnyManager, [UInt8], [UInt8]>(
        "nodes.stream", isSlow: true, request: .bytes, response: .bytes)

    nonisolated let client: StreamClient
    nonisolated let server: StreamServer

    init(_ node: NodeParts) {
        let network = CallNetwork(node.nodeCalls, node.view)
        (client, server) = (StreamClient(network), StreamServer(network))
    }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.call) { frames, _ throws(SwarmError) in await server.answer(frames) }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) { RemoteTaskRoutes.add(to: &router, api, self) }
}

@NodeLoop
private final class CallNetwork: StreamNetwork {
    private weak var calls: NodeCalls?
    private let view: NodeView

    init(_ calls: NodeCalls, _ view: NodeView) { (self.calls, self.view) = (calls, view) }

    func hops(to node: String) -> [String] { calls?.paths(to: node).map { $0 ?? node } ?? [] }

    func call(_ body: [UInt8], on hop: String, timeout: Duration) async throws(SwarmError) -> [UInt8] {
        // Unavailable, so that the caller of a demoted relay tries another path.
        guard let calls, view.isManager else { throw SwarmError(.unavailable, "this node is no longer a manager") }
        return try await calls.sendDirectly(PeerStreams.call.encode(body), to: hop, timeout: timeout)
    }
}
