import CoreMetrics
import PeerRelay
import Peering
import SwarmCore
import SwarmModel
import Telemetry

/// The relayed connections of this node, each with the reason why it was allowed.
@NodeLoop
final class PeerSessions {
    static let maximumCount: Int = 8192

    enum Grant: Sendable, Hashable {
        /// From the container `sandbox` of this node. `failoverOf` is the local service that it called, if any.
        case outgoing(peerID: ObjectID, ConnectRequest, sandbox: String, failoverOf: ObjectID?)
        /// From a peer's node, through this gateway.
        case incoming(peerID: ObjectID, node: ObjectID, ConnectRequest)
        /// From a gateway of this swarm to a task of this node.
        case delivery(gateway: ObjectID)
        /// From a container of this node to its own swarm, in a peer's place. The kernel's rules apply to it.
        case handedBack
    }

    /// Throws why a grant does not hold now.
    var check: (Grant) throws(SwarmError) -> Void = { _ throws(SwarmError) in throw PeerCredentials.stranger }
    private var open: [UInt64: (grant: Grant, connection: RelayConnection)] = [:]
    private var lastKey: UInt64 = 0

    /// Checks the grant, and keeps checking it until the connection has ended.
    func admit(_ connection: RelayConnection, _ grant: Grant) throws(SwarmError) {
        try check(grant)
        guard open.count < Self.maximumCount else {
            throw SwarmError(.unavailable, "the node relays \(Self.maximumCount) connections, which is its limit")
        }
        lastKey += 1
        open[lastKey] = (grant, connection)
        Task { [key = lastKey] in
            await connection.finished()
            open[key] = nil
        }
    }

    /// Resets the connections that are no longer allowed.
    func enforce() {
        var verdicts: [Grant: Bool] = [:]
        for (key, session) in open {
            let isAllowed: Bool = verdicts[session.grant] ?? ((try? check(session.grant)) != nil)
            verdicts[session.grant] = isAllowed
            guard !isAllowed else { continue }
            session.connection.abort()
            open[key] = nil
        }
    }

    /// `direction` is `in` on a gateway, and `out` on the caller's node.
    nonisolated static func count(_ direction: String, _ error: SwarmError?) {
        let result: String = error == nil ? "ok" : error?.code == .permissionDenied ? "refused" : "failed"
        Counter(
            "swarmd_peer_connections_total", help: "Connections to and from peered swarms.",
            labels: [("direction", direction), ("result", result)]
        ).increment()
    }
}
