import ClusterSecurity
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Where a call between nodes comes from.
struct CallOrigin: Sendable {
    /// Nil for a caller without a valid certificate.
    var principal: NodePrincipal?
    var address: String
}

/// A kind of caller. The server makes one before it reads a request, so no handler runs for anybody else.
protocol PermittedCaller: Sendable {
    /// Throws unless the call comes from a caller of this kind.
    @NodeLoop init(of call: String, from origin: CallOrigin, _ driver: NodeDriver) async throws(SwarmError)
}

/// Needs no certificate.
struct Anyone: PermittedCaller {
    let address: String

    init(of call: String, from origin: CallOrigin, _ driver: NodeDriver) { address = origin.address }
}

/// Has a certificate of the swarm, and is not known to have been removed. The check needs no quorum.
struct AnyNode: PermittedCaller {
    let principal: NodePrincipal

    @NodeLoop init(of call: String, from origin: CallOrigin, _ driver: NodeDriver) throws(SwarmError) {
        guard let principal = origin.principal else {
            throw SwarmError(.unauthenticated, "\(call) is for nodes of the swarm; join it first")
        }
        guard driver.machine?.isExpelled(principal.nodeID) != true else { throw Self.removed(principal.nodeID) }
        self.principal = principal
    }

    fileprivate static func removed(_ node: String) -> SwarmError {
        SwarmError(
            .permissionDenied, "node \(node) was removed from the swarm; run \"swarm leave\" on it and join again")
    }
}

/// A node with a manager's certificate.
struct AnyManager: PermittedCaller {
    let nodeID: ObjectID

    @NodeLoop init(of call: String, from origin: CallOrigin, _ driver: NodeDriver) throws(SwarmError) {
        let principal: NodePrincipal = try AnyNode(of: call, from: origin, driver).principal
        try principal.require(.manager)
        nodeID = principal.nodeID
    }
}

/// A node that is in the swarm's current store. So only a manager with a quorum answers it.
struct StoredNode: PermittedCaller {
    let node: Node
    let cluster: Cluster
    /// As current as the call.
    let store: ObjectStore

    @NodeLoop init(of call: String, from origin: CallOrigin, _ driver: NodeDriver) async throws(SwarmError) {
        let id: ObjectID = try AnyNode(of: call, from: origin, driver).principal.nodeID
        let store: ObjectStore = try await driver.read()
        guard let cluster = store.cluster, let node = store.nodes[id] else { throw AnyNode.removed(id) }
        (self.node, self.cluster, self.store) = (node, cluster, store)
    }
}
