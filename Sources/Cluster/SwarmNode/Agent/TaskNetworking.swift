import Dispatching
import NameService
import SwarmCore
import SwarmModel

/// One task's part of this node's balancers, forwarding entries and DNS records.
struct TaskNetworking: Sendable, Equatable {
    /// What this node knows of a task.
    struct Sources {
        /// From the leader.
        var listed: TaskEndpoint?
        /// For a task of this node, which is newer.
        var local: TaskEndpoint?
    }

    private(set) var endpoint: TaskEndpoint?
    private(set) var isLocal: Bool = false
    private(set) var isBackend: Bool = false
    private(set) var isCanary: Bool = false
    /// See ``TaskEndpoint/targets``.
    private(set) var targets: [String: UInt32] = [:]
    /// The leader's choice, unless this node has seen since that its own task has another role.
    private(set) var role: TaskRole?
    private(set) var isReadyReplica: Bool = false
    /// The data-path address of another node's task, serving or not. Tasks of dead nodes keep it, so that a node that
    /// only seemed dead continues at once.
    private(set) var node: IPv4Address?
    /// The leader has withdrawn it, and gossip reports its node dead. Either alone is too little: a task that drains
    /// has connections to finish, and one whose node only seemed dead continues with them.
    private(set) var isLost: Bool = false
    /// The networks on which it has DNS records.
    private var zones: [ObjectID] = []

    /// What all tasks of a service depend on.
    struct Context {
        let surroundings: NetworkSurroundings
        /// The outside endpoints that fail their probes.
        let excluded: Set<ObjectID>
        let zones: [ObjectID]
        /// Those that reach other nodes.
        let sharedZones: [ObjectID]

        init(_ service: ServiceEndpoints?, excluded: Set<ObjectID>, in surroundings: NetworkSurroundings) {
            (self.surroundings, self.excluded) = (surroundings, excluded)
            let networks: [Network] = surroundings.networks.filter { service?.networks.contains($0.id) == true }
            (zones, sharedZones) = (networks.map(\.id), networks.filter(\.spec.leadsToOtherNodes).map(\.id))
        }
    }

    init(_ sources: Sources, in context: Context) {
        endpoint = sources.local ?? sources.listed
        isCanary = sources.listed?.isCanary == true
        targets = sources.listed?.targets ?? [:]
        // A quarantined task cannot close its connections either.
        isLost = sources.listed?.isQuarantined == true
        if let local = sources.local {
            (isLocal, isBackend, zones) = (true, local.isServing, context.zones)
        } else if let remote = sources.listed, remote.nodeID != context.surroundings.nodeID {
            let isUnreachable: Bool = context.surroundings.unreachable.contains(remote.nodeID)
            isBackend = remote.isServing && !isUnreachable && !context.excluded.contains(remote.taskID)
            if isBackend || remote.nameClaim != nil && !isUnreachable { zones = context.sharedZones }
            // Gossip knows the data path. The store has only the address at which managers reach the node.
            let peer: IPv4Address? = context.surroundings.peers[remote.nodeID]
            node = peer ?? remote.nodeAddress
            // A node that has left is no peer any more, and lets its tasks finish.
            if !remote.isServing, isUnreachable, peer != nil, remote.isAwaited != true { isLost = true }
        }
        guard let seen = endpoint?.role else { return }
        role = seen == sources.listed?.role ? seen : .undecided
        (isReadyReplica, isBackend) = (isBackend && role == .replica, isBackend && role == .primary)
    }

    /// By network.
    var addresses: [ObjectID: IPv4Address] { endpoint?.addresses ?? [:] }
    var isDualStack: Bool { endpoint?.isDualStack == true }
    var isExternal: Bool { !isLocal && endpoint?.isExternal == true }

    func records(inService id: ObjectID) -> [(network: ObjectID, record: EndpointRecord)] {
        zones.compactMap { zone in endpoint?.record(on: zone, isAttachment: endpoint?.taskID == id).map { (zone, $0) } }
    }
}
