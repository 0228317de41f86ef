import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Transport

/// Calls one other node over this node's own connection to it.
@NodeLoop
struct DirectClient {
    let driver: NodeDriver

    /// With `needsManager`, only an answer under a manager's certificate is accepted.
    nonisolated func call<Caller, Request, Response>(
        _ call: NodeCall<Caller, Request, Response>, _ request: Request, to route: PeerRoute, needsManager: Bool,
        timeout: Duration?
    ) async throws(SwarmError) -> Response {
        try call.response.decode(
            await send(call.encode(request), to: route, needsManager: needsManager, timeout: timeout))
    }

    func send(
        _ call: PeerCall, to route: PeerRoute, needsManager: Bool, timeout: Duration?
    ) async throws(SwarmError) -> [UInt8] {
        guard let links = driver.session?.links else { throw SwarmError(.unavailable, SwarmText.notMember) }
        guard driver.mayContact(route.nodeID) else {
            throw SwarmError(.unavailable, "node \(route.nodeID) has not reattached since the swarm was restored")
        }
        return try await links.call(call, to: route, needsManager: needsManager, timeout: timeout)
    }

    func route(to node: ObjectID) throws(SwarmError) -> PeerRoute {
        guard let machine = driver.machine, let session = driver.session else {
            throw SwarmError(.unavailable, SwarmText.notMember)
        }
        return session.complete(machine.route(to: node))
    }
}

extension ObjectStore {
    /// Also true for a node that is not in the store.
    func isNodeDown(_ node: ObjectID) -> Bool { (nodes[node]?.status.state ?? "down") == "down" }
}
