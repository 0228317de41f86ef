import Dispatching
import LoadBalancer
import NameService
import Overlay
import SwarmCore
import SwarmModel

/// What a node knows of the cluster, apart from services, that their balancers and DNS records depend on.
struct NetworkSurroundings: Sendable, Equatable {
    var nodeID: ObjectID = ""
    var networks: [Network] = []
    /// The data-path addresses of the other nodes that gossip knows.
    var peers: [ObjectID: IPv4Address] = [:]
    /// Nodes that gossip reports dead.
    var unreachable: Set<ObjectID> = []
}

/// One service's part of this node's balancers, forwarding entries and DNS records. Dictionaries are by network.
struct ServiceNetworking: Sendable {
    var virtualServices: [ObjectID: VirtualService] = [:]
    var publishedPorts: [PublishedPort] = []
    var records: [ObjectID: ServiceRecord] = [:]
    /// Every task on another node, serving or not, with its node's address. Tasks of dead nodes stay, so that a node
    /// that only seemed dead continues at once.
    var remotes: [ObjectID: [IPv4Address: IPv4Address]] = [:]
    /// The data-path addresses of those tasks' nodes.
    var nodes: Set<IPv4Address> = []
    /// Tasks that the leader has withdrawn, on nodes that gossip reports dead. Either alone is too little: a task that
    /// drains has connections to finish, and one whose node only seemed dead continues with them.
    var lost: [ObjectID: Set<IPv4Address>] = [:]
    /// The identifiers of its endpoints outside the swarm.
    var externalIDs: [ObjectID] = []
    /// Whether it publishes a port of a task that has IPv6 addresses.
    var publishesDualStackTask = false

    /// No service.
    init() {}

    /// `local` has the endpoints of this node, which are newer than those in `service`. `localRecords` are
    /// their DNS records, and `excluded` identifies the outside endpoints that fail their probes.
    init(
        _ service: ServiceEndpoints, local: [TaskEndpoint], localRecords: [ObjectID: [EndpointRecord]],
        excluded: Set<ObjectID>, in surroundings: NetworkSurroundings
    ) {
        let local = local.filter(\.isServing)
        var serving: [TaskEndpoint] = []
        var claimants: [TaskEndpoint] = []
        for endpoint in service.endpoints where endpoint.nodeID != surroundings.nodeID {
            let isUnreachable = surroundings.unreachable.contains(endpoint.nodeID)
            if endpoint.isServing, !isUnreachable, !excluded.contains(endpoint.taskID) { serving.append(endpoint) }
            if endpoint.nameClaim != nil, !isUnreachable { claimants.append(endpoint) }
            if endpoint.isExternal { externalIDs.append(endpoint.taskID) }
            // Gossip knows the data path. The store has only the address at which managers reach the node.
            let peer = surroundings.peers[endpoint.nodeID]
            guard let node = peer ?? endpoint.nodeAddress else { continue }
            nodes.insert(node)
            // A node that has left is no peer any more, and lets its tasks finish.
            let isLost = !endpoint.isServing && isUnreachable && peer != nil && endpoint.isAwaited != true
            for (network, address) in endpoint.addresses {
                remotes[network, default: [:]][address] = node
                if isLost { lost[network, default: []].insert(address) }
            }
        }
        // A quarantined task cannot close its connections either.
        for endpoint in service.endpoints where endpoint.isQuarantined == true {
            for (network, address) in endpoint.addresses { lost[network, default: []].insert(address) }
        }
        let balancing = ServiceBalancing(service, local: local, remote: serving)
        virtualServices = balancing.virtualServices
        if !service.ports.isEmpty {
            let ingress = surroundings.networks.first { $0.spec.ingress == true }?.id
            publishedPorts = balancing.publishedPorts(ingress: ingress)
            publishesDualStackTask = [service.endpoints, local].joined().contains { $0.isDualStack == true }
        }
        for network in surroundings.networks where service.networks.contains(network.id) {
            let remote = (network.spec.leadsToOtherNodes ? serving + claimants : []).compactMap {
                $0.record(on: network.id, isAttachment: $0.taskID == service.id)
            }
            let own = localRecords[network.id] ?? []
            records[network.id] = record(of: service, on: network.id, remote.isEmpty ? own : own + remote)
        }
    }

    private func record(
        of service: ServiceEndpoints, on network: ObjectID, _ endpoints: [EndpointRecord]
    ) -> ServiceRecord {
        var record = ServiceRecord(
            id: service.id, name: service.name, aliases: service.aliases[network] ?? [],
            virtualIP: service.isRoundRobin ? nil : service.virtualIPs[network],
            endpoints: endpoints.filter { $0.fallbackRank == nil })
        record.fallbacks = endpoints.filter { $0.fallbackRank != nil }
        record.stack = service.stack
        record.isIPv4Only = !externalIDs.isEmpty
        record.ports = service.ports.compactMap { port in
            guard let number = port.targetPort.flatMap(UInt16.init(exactly:)), number != 0 else { return nil }
            return PortRecord(name: port.name, transport: port.effectiveProtocol, number: number)
        }
        return record
    }
}
