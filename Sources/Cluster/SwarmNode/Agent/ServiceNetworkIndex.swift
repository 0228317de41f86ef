import Dispatching
import LoadBalancer
import NameService
import Overlay
import SwarmCore
import SwarmModel

/// The balancers, forwarding entries and DNS records of all services that this node knows.
///
/// Its content is a function of the last ``Input``. An update finds the services whose input differs and recomputes
/// only those. The lists share their storage with earlier versions, so later stages find the changes quickly too.
struct ServiceNetworkIndex: Sendable {
    struct Input: Sendable {
        var surroundings = NetworkSurroundings()
        var services = KeyedList<ServiceEndpoints>()
        /// The tasks of this node that serve or have names, by service.
        var localEndpoints: [ObjectID: [TaskEndpoint]] = [:]
        /// The DNS records of `localEndpoints`, by service and network.
        var localRecords: [ObjectID: [ObjectID: [EndpointRecord]]] = [:]
        /// The outside endpoints that fail their probes.
        var excluded: Set<ObjectID> = []
    }

    private struct Ports: Sendable, Equatable, Identifiable {
        let id: ObjectID
        let ports: [PublishedPort]
    }

    private var input = Input()
    private var entries: [ObjectID: ServiceNetworking] = [:]
    /// By network, like `records` and `remotes`.
    private(set) var virtualServices: [ObjectID: KeyedList<VirtualService>] = [:]
    private(set) var records: [ObjectID: KeyedList<ServiceRecord>] = [:]
    private(set) var remotes: [ObjectID: RemoteTasks] = [:]
    /// By network, address and service: the node. While an address changes hands, two services may claim it.
    private var claims: [ObjectID: [IPv4Address: [ObjectID: IPv4Address]]] = [:]
    /// By data-path address: the number of services that have a task there.
    private var serviceCounts: [IPv4Address: Int] = [:]
    private var ports = KeyedList<Ports>()
    private var servicesWithLostTasks: Set<ObjectID> = []
    private var dualStackPublishers: Set<ObjectID> = []
    private var servicesByExternalID: [ObjectID: ObjectID] = [:]

    /// The data-path addresses of the other nodes that have tasks.
    var nodes: some Sequence<IPv4Address> { serviceCounts.keys }
    /// The ingress-mode ports, ordered by service.
    var publishedPorts: [PublishedPort] { ports.flatMap(\.ports) }
    var publishesDualStackTask: Bool { !dualStackPublishers.isEmpty }

    func lost(on network: ObjectID) -> Set<IPv4Address> {
        Set(servicesWithLostTasks.flatMap { entries[$0]?.lost[network] ?? [] })
    }

    mutating func update(to new: Input) {
        let stale = staleServices(after: new)
        input = new
        for id in stale.sorted() {
            let entry = new.services[id: id].map { service in
                ServiceNetworking(
                    service, local: new.localEndpoints[id] ?? [], localRecords: new.localRecords[id] ?? [:],
                    excluded: new.excluded, in: new.surroundings)
            }
            replace(id, entries[id] ?? ServiceNetworking(), with: entry ?? ServiceNetworking())
            entries[id] = entry
        }
    }

    private func staleServices(after new: Input) -> Set<ObjectID> {
        guard new.surroundings == input.surroundings else { return Set(entries.keys).union(new.services.map(\.id)) }
        var stale = Set(new.services.changes(since: input.services).map(\.id))
        if new.localEndpoints != input.localEndpoints {
            for (id, endpoints) in new.localEndpoints where input.localEndpoints[id] != endpoints { stale.insert(id) }
            stale.formUnion(input.localEndpoints.keys.lazy.filter { new.localEndpoints[$0] == nil })
        }
        if new.excluded != input.excluded {
            stale.formUnion(new.excluded.symmetricDifference(input.excluded).compactMap { servicesByExternalID[$0] })
        }
        return stale
    }

    private mutating func replace(_ id: ObjectID, _ old: ServiceNetworking, with new: ServiceNetworking) {
        for network in Set(old.virtualServices.keys).union(new.virtualServices.keys) {
            virtualServices[network, default: []][id: id] = new.virtualServices[network]
            if virtualServices[network]?.isEmpty == true { virtualServices[network] = nil }
        }
        for network in Set(old.records.keys).union(new.records.keys) {
            records[network, default: []][id: id] = new.records[network]
            if records[network]?.isEmpty == true { records[network] = nil }
        }
        for network in Set(old.remotes.keys).union(new.remotes.keys) {
            let (before, after) = (old.remotes[network] ?? [:], new.remotes[network] ?? [:])
            for address in before.keys where after[address] == nil { claim(address, on: network, by: id, node: nil) }
            for (address, node) in after where before[address] != node {
                claim(address, on: network, by: id, node: node)
            }
        }
        for node in old.nodes.subtracting(new.nodes) {
            serviceCounts[node] = serviceCounts[node].flatMap { $0 > 1 ? $0 - 1 : nil }
        }
        for node in new.nodes.subtracting(old.nodes) { serviceCounts[node, default: 0] += 1 }
        ports[id: id] = new.publishedPorts.isEmpty ? nil : Ports(id: id, ports: new.publishedPorts)
        if new.lost.isEmpty { servicesWithLostTasks.remove(id) } else { servicesWithLostTasks.insert(id) }
        if new.publishesDualStackTask { dualStackPublishers.insert(id) } else { dualStackPublishers.remove(id) }
        for external in old.externalIDs { servicesByExternalID[external] = nil }
        for external in new.externalIDs { servicesByExternalID[external] = id }
    }

    /// Nil withdraws the claim. Of several claims, that of the service with the highest identifier counts.
    private mutating func claim(_ address: IPv4Address, on network: ObjectID, by id: ObjectID, node: IPv4Address?) {
        var nodes = claims[network]?[address] ?? [:]
        nodes[id] = node
        claims[network, default: [:]][address] = nodes.isEmpty ? nil : nodes
        remotes[network, default: [:]][address] = nodes.max { $0.key < $1.key }?.value
        if claims[network]?.isEmpty == true { (claims[network], remotes[network]) = (nil, nil) }
    }
}
