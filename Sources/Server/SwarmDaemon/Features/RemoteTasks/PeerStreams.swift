import EngineHTTP
import SwarmCore
import Transport

/// This node's streams to and from other nodes, carried by ``NodeCalls``.
struct PeerStreams: Sendable {
    /// Like every name with this prefix, only managers may call it.
    static let call = NodeCalls.prefix + "stream"

    let client: StreamClient
    let server: StreamServer

    @NodeLoop init(_ calls: NodeCalls, _ driver: NodeDriver) {
        let network = CallNetwork(calls, driver)
        let server = StreamServer(network)
        (client, self.server) = (StreamClient(network), server)
        calls.register(name: Self.call) { await server.answer($0) }
    }
}

@NodeLoop
private final class CallNetwork: StreamNetwork {
    private weak var calls: NodeCalls?
    private let driver: NodeDriver

    init(_ calls: NodeCalls, _ driver: NodeDriver) { (self.calls, self.driver) = (calls, driver) }

    func hops(to node: String) -> [String] { calls?.paths(to: node).map { $0 ?? node } ?? [] }

    func call(_ body: [UInt8], on hop: String, timeout: Duration) async throws(SwarmError) -> [UInt8] {
        // Unavailable, so that the caller of a demoted relay tries another path.
        guard let calls, driver.isManager else { throw SwarmError(.unavailable, "this node is no longer a manager") }
        return try await calls.sendDirectly(PeerCall(name: PeerStreams.call, body: body), to: hop, timeout: timeout)
    }
}
