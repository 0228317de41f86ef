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
    /// One container must leave room for the others.
    static let maximumPerContainer = 4096

    enum Grant: Sendable, Hashable {
        /// From the container `sandbox` of this node. `failoverOf` is the local service that it called, if any.
        case outgoing(peerID: ObjectID, ConnectRequest, sandbox: String, failoverOf: ObjectID?)
        /// From a peer's node, through this gateway.
        case incoming(peerID: ObjectID, node: ObjectID, ConnectRequest)
        /// From a gateway of this swarm to a task of this node.
        case delivery(gateway: ObjectID)
        /// From a container of this node to its own swarm, in a peer's place. The kernel's rules apply to it.
        case handedBack(sandbox: String)

        /// The container of this node that has opened the connection.
        var sandbox: String? {
            switch self {
            case .outgoing(_, _, let sandbox, _), .handedBack(let sandbox): sandbox
            case .incoming, .delivery: nil
            }
        }
    }

    /// Throws why a grant does not hold now.
    var check: (Grant) throws(SwarmError) -> Void = { _ throws(SwarmError) in throw PeerCredentials.stranger }
    private var open: [UInt64: (grant: Grant, connection: RelayConnection)] = [:]
    private var shares = SharedPool<UInt64>(
        PoolLimits(
            "relayed connections", places: maximumCount, share: maximumPerContainer, reserved: 0, hold: nil))
    private var lastKey: UInt64 = 0

    /// Checks the grant, and keeps checking it until the connection has ended.
    func admit(_ connection: RelayConnection, _ grant: Grant) throws(SwarmError) {
        try check(grant)
        guard open.count < Self.maximumCount else {
            throw SwarmError(.unavailable, "the node relays \(Self.maximumCount) connections, which is its limit")
        }
        lastKey += 1
        if let sandbox = grant.sandbox, let wait = shares.take(lastKey, for: .group("container \(sandbox.prefix(12))"))
        {
            throw wait.refusal
        }
        open[lastKey] = (grant, connection)
        Task { [key = lastKey] in
            await connection.finished()
            shares.release(key)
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
