import Dispatching
import NameService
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

    /// The nodes whose tasks are affected; nil if any task may be.
    func changedNodes(since old: NetworkSurroundings) -> Set<ObjectID>? {
        guard nodeID == old.nodeID, networks == old.networks else { return nil }
        let nodes: Set<ObjectID> = unreachable.symmetricDifference(old.unreachable)
        guard peers != old.peers else { return nodes }
        return nodes.union([peers.keys, old.peers.keys].joined().filter { peers[$0] != old.peers[$0] })
    }
}

/// The sum of one service's ``TaskNetworking`` values. Adding or removing one reads none of the others.
struct ServiceNetworking: Sendable {
    /// The tasks of one version that may get traffic.
    struct Backends: Sendable {
        private(set) var count: Int = 0
        private(set) var ipv4OnlyCount: Int = 0
        /// By network, in ascending order.
        private(set) var addresses: [ObjectID: [IPv4Address]] = [:]

        fileprivate mutating func count(_ task: TaskNetworking, _ amount: Int) {
            count += amount
            if !task.isDualStack { ipv4OnlyCount += amount }
            ServiceNetworking.count(task, amount, in: &addresses)
        }

        fileprivate init(merging parts: [Backends] = []) {
            for part in parts {
                count += part.count
                ipv4OnlyCount += part.ipv4OnlyCount
                addresses.merge(part.addresses) { $0 + $1 }
            }
            if parts.count > 1 { addresses = addresses.mapValues { $0.sorted() } }
        }

        static var empty: Backends { Backends() }
    }

    private struct Group: Hashable {
        var isCanary: Bool
        var isLocalOnly: Bool
        var listening: TaskListening?
    }

    private let serviceID: ObjectID
    private var groups: [Group: Backends] = [:]
    /// By network, like the next four.
    private var serving: [ObjectID: KeyedList<EndpointRecord>] = [:]
    private var fallbacks: [ObjectID: KeyedList<EndpointRecord>] = [:]
    private var lost: [ObjectID: [IPv4Address]] = [:]
    private var replicas: [ObjectID: [IPv4Address]] = [:]
    /// All tasks with a `primary.*` probe, except the primary.
    private var nonPrimaries: [ObjectID: [IPv4Address]] = [:]
    /// The backends of other versions, by their ``TaskEndpoint/targets`` and by network.
    private var otherVersions: [[String: UInt32]: [ObjectID: [IPv4Address]]] = [:]
    private var primaryCount: Int = 0
    private var externalCount: Int = 0
    private(set) var dualStackCount: Int = 0

    init(serviceID: ObjectID) { self.serviceID = serviceID }

    /// The tasks whose connections through the balancer are reset, by network. A former primary keeps its connections
    /// until there is a new one, because only its probe may have failed.
    var disconnected: [ObjectID: [IPv4Address]] { primaryCount > 0 ? lost.merging(nonPrimaries) { $0 + $1 } : lost }

    /// A task that has yet to listen is left out while another has come further. With `port`, so is one that does not
    /// listen there while another does.
    func backends(isCanary: Bool, isLocalOnly: Bool, on port: TaskPort? = nil) -> Backends {
        // A canary never displaces the stable tasks, because it must get no more than its share.
        let waiting: Set<TaskListening?> = waitingKinds(includingCanaries: isCanary, on: port)
        let chosen: [Backends] = groups.filter { group, _ in
            group.isCanary == isCanary && group.isLocalOnly == isLocalOnly && !waiting.contains(group.listening)
        }.map(\.value)
        return Backends(merging: chosen)
    }

    /// The ports on which some backend does not listen.
    var closedPorts: Set<TaskPort> { Set(groups.keys.flatMap { $0.listening?.closed ?? [] }) }

    /// The ports on which all backends listen, apart from those that wait for a port. Nil if none is known.
    var commonPorts: [TaskPort]? {
        let settled: [TaskListening] = groups.keys.compactMap(\.listening).filter(\.awaited.isEmpty)
        return settled.first?.open.filter { port in settled.allSatisfy { $0.open.contains(port) } }.sorted()
    }

    private func waitingKinds(includingCanaries: Bool, on port: TaskPort? = nil) -> Set<TaskListening?> {
        let kinds: [TaskListening] = groups.keys.filter { !$0.isLocalOnly && (includingCanaries || !$0.isCanary) }
            .compactMap(\.listening)
        guard kinds.count > 1 else { return [] }
        let served: Set<TaskPort> = Set(kinds.flatMap(\.open))
        let able: [TaskListening] = kinds.filter { kind in
            port.map { !served.contains($0) || !kind.closed.contains($0) } ?? true
        }
        let best: TaskListening.Rank? = able.map { $0.rank(beside: served) }.min()
        let chosen: Set<TaskListening> = Set(able.filter { $0.rank(beside: served) == best })
        return Set(kinds.filter { !chosen.contains($0) }.map(Optional.some))
    }

    private func waitingAddresses(on network: ObjectID) -> [IPv4Address]? {
        let waiting: Set<TaskListening?> = waitingKinds(includingCanaries: true)
        let found: [Backends] = groups.filter { !$0.key.isLocalOnly && waiting.contains($0.key.listening) }.map(\.value)
        return Backends(merging: found).addresses[network]
    }

    /// The backends whose version has another target for the published port.
    func otherTargets(of port: PortConfig, on network: ObjectID?) -> [IPv4Address: UInt16] {
        guard !otherVersions.isEmpty, let network, let key = VersionTargets.key(of: port) else { return [:] }
        var found: [IPv4Address: UInt16] = [:]
        for (targets, addresses) in otherVersions {
            guard let target = targets[key].flatMap(UInt16.init(exactly:)) else { continue }
            // While an address changes hands, the result must not depend on the order.
            for address in addresses[network] ?? [] { found[address] = max(found[address] ?? 0, target) }
        }
        return found
    }

    mutating func replace(_ old: TaskNetworking, with new: TaskNetworking) {
        count(old, -1)
        count(new, 1)
    }

    private mutating func count(_ task: TaskNetworking, _ amount: Int) {
        for isLocalOnly in [false, true] where task.isBackend && (task.isLocal || !isLocalOnly) {
            let group = Group(isCanary: task.isCanary, isLocalOnly: isLocalOnly, listening: task.endpoint?.listening)
            groups[group, default: Backends()].count(task, amount)
            if groups[group]?.count == 0 { groups[group] = nil }
        }
        for (network, record) in task.records(inService: serviceID) {
            if record.fallbackRank == nil {
                serving[network, default: []][id: record.id] = amount > 0 ? record : nil
            } else {
                fallbacks[network, default: []][id: record.id] = amount > 0 ? record : nil
            }
        }
        if task.isBackend, !task.targets.isEmpty {
            Self.count(task, amount, in: &otherVersions[task.targets, default: [:]])
            if otherVersions[task.targets]?.isEmpty == true { otherVersions[task.targets] = nil }
        }
        if task.isLost { Self.count(task, amount, in: &lost) }
        if task.isReadyReplica { Self.count(task, amount, in: &replicas) }
        if task.role == .primary {
            primaryCount += amount
        } else if task.role != nil {
            Self.count(task, amount, in: &nonPrimaries)
        }
        if task.isExternal { externalCount += amount }
        if task.isDualStack { dualStackCount += amount }
    }

    private static func count(_ task: TaskNetworking, _ amount: Int, in lists: inout [ObjectID: [IPv4Address]]) {
        for (network, address) in task.addresses {
            if amount > 0 {
                lists[network, default: []].insertInOrder(address)
            } else {
                lists[network]?.removeInOrder(address)
                if lists[network]?.isEmpty == true { lists[network] = nil }
            }
        }
    }

    func record(of service: ServiceEndpoints, on network: ObjectID) -> ServiceRecord {
        var record = ServiceRecord(
            id: service.id, name: service.name, aliases: service.aliases[network] ?? [],
            virtualIP: service.isRoundRobin ? nil : service.virtualIPs[network])
        (record.endpoints, record.fallbacks) = (serving[network] ?? [], fallbacks[network] ?? [])
        (record.stack, record.slotHostnames) = (service.stack, service.slotHostnames)
        if service.options.hasPrimaryProbe { record.replicas = replicas[network] ?? [] }
        if record.virtualIP == nil { record.waiting = waitingAddresses(on: network) }
        record.isIPv4Only = externalCount > 0
        record.ports = service.ports.compactMap { port in
            guard let number = port.targetPort.flatMap(UInt16.init(exactly:)), number != 0 else { return nil }
            return PortRecord(name: port.name, transport: port.effectiveProtocol, number: number)
        }
        return record
    }
}
