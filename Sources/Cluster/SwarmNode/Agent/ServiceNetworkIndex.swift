import Dispatching
import LoadBalancer
import NameService
import Overlay
import SwarmCore
import SwarmModel

/// The balancers, forwarding entries and DNS records of all services that this node knows.
///
/// Its content is a function of the last ``Input``. An update finds the tasks whose input differs and recomputes
/// only those. The lists share their storage with earlier versions, so later stages find the changes quickly too.
struct ServiceNetworkIndex: Sendable {
    struct Input: Sendable {
        var surroundings = NetworkSurroundings()
        var services = KeyedList<ServiceEndpoints>()
        /// The tasks of this node that serve or have names, by service.
        var localEndpoints: [ObjectID: KeyedList<TaskEndpoint>] = [:]
        /// The outside endpoints that fail their probes.
        var excluded: Set<ObjectID> = []
    }

    private struct Ports: Sendable, Equatable, Identifiable {
        let id: ObjectID
        let ports: [PublishedPort]
    }

    private struct Claim: Sendable, Equatable {
        let service: ObjectID
        let task: ObjectID
        let node: IPv4Address
    }

    private struct ListedTask: Sendable, Hashable {
        let service: ObjectID
        let id: ObjectID
    }

    private typealias TaskChange = (old: TaskNetworking.Sources, new: TaskNetworking.Sources)

    private var input = Input()
    private var entries: [ObjectID: ServiceNetworking] = [:]
    /// By network, like `records` and `remotes`.
    private(set) var virtualServices: [ObjectID: KeyedList<VirtualService>] = [:]
    private(set) var records: [ObjectID: KeyedList<ServiceRecord>] = [:]
    private(set) var remotes: [ObjectID: RemoteTasks] = [:]
    /// By network and address. While an address changes hands, two tasks may claim it.
    private var claims: [ObjectID: [IPv4Address: [Claim]]] = [:]
    /// By data-path address: the number of tasks there.
    private var taskCounts: [IPv4Address: Int] = [:]
    private var tasksByNode: [ObjectID: Set<ListedTask>] = [:]
    private var ports = KeyedList<Ports>()
    private var servicesWithLostTasks: Set<ObjectID> = []
    private var dualStackPublishers: Set<ObjectID> = []
    private var servicesByExternalID: [ObjectID: ObjectID] = [:]

    /// The data-path addresses of the other nodes that have tasks.
    var nodes: some Sequence<IPv4Address> { taskCounts.keys }
    /// The ingress-mode ports, ordered by service.
    var publishedPorts: [PublishedPort] { ports.flatMap(\.ports) }
    var publishesDualStackTask: Bool { !dualStackPublishers.isEmpty }

    func commonPorts(of service: ObjectID) -> [TaskPort]? { entries[service]?.commonPorts }

    func lost(on network: ObjectID) -> Set<IPv4Address> {
        Set(servicesWithLostTasks.flatMap { entries[$0]?.disconnected[network] ?? [] })
    }

    mutating func update(to new: Input) {
        // A task of these services may be affected although it has not changed itself.
        var affected = Set(new.excluded.symmetricDifference(input.excluded).compactMap { servicesByExternalID[$0] })
        let nodes: Set<ObjectID>? = new.surroundings.changedNodes(since: input.surroundings)
        if nodes == nil { affected.formUnion(entries.keys) }
        // By service: the tasks of nodes that came, moved, died or returned.
        var moved: [ObjectID: [ObjectID]] = [:]
        for node in nodes ?? [] {
            for task in tasksByNode[node] ?? [] { moved[task.service, default: []].append(task.id) }
        }
        var stale = affected.union(new.services.changes(since: input.services).map(\.id)).union(moved.keys)
        if new.localEndpoints != input.localEndpoints {
            for (id, endpoints) in new.localEndpoints where input.localEndpoints[id] != endpoints { stale.insert(id) }
            stale.formUnion(input.localEndpoints.keys.lazy.filter { new.localEndpoints[$0] == nil })
        }
        for id in stale.sorted() { update(id, to: new, also: moved[id] ?? [], readsAllTasks: affected.contains(id)) }
        input = new
    }

    private mutating func update(_ id: ObjectID, to next: Input, also tasks: [ObjectID], readsAllTasks: Bool) {
        let (old, new) = (input.services[id: id], next.services[id: id])
        let before = TaskNetworking.Context(old, excluded: input.excluded, in: input.surroundings)
        let after = TaskNetworking.Context(new, excluded: next.excluded, in: next.surroundings)
        let changes: [ObjectID: TaskChange] = Self.changes(
            listed: (old?.endpoints ?? [], new?.endpoints ?? []),
            local: (old == nil ? [] : input.localEndpoints[id] ?? [], new == nil ? [] : next.localEndpoints[id] ?? []),
            also: tasks, includesUnchanged: readsAllTasks || old?.networks != new?.networks)
        var entry = entries.removeValue(forKey: id) ?? ServiceNetworking(serviceID: id)
        for (task, change) in changes {
            move(ListedTask(service: id, id: task), from: change.old.listed?.nodeID, to: change.new.listed?.nodeID)
            let (was, now) = (TaskNetworking(change.old, in: before), TaskNetworking(change.new, in: after))
            guard was != now else { continue }
            entry.replace(was, with: now)
            if was.isExternal != now.isExternal { servicesByExternalID[task] = now.isExternal ? id : nil }
            guard was.node != now.node || was.addresses != now.addresses else { continue }
            if let node = was.node { set(Claim(service: id, task: task, node: node), was.addresses, isHeld: false) }
            if let node = now.node { set(Claim(service: id, task: task, node: node), now.addresses, isHeld: true) }
        }
        if new != nil { entries[id] = entry }
        for zone in Set(before.zones + after.zones) {
            let service: ServiceEndpoints? = after.zones.contains(zone) ? new : nil
            records[zone, default: []][id: id] = service.map { entry.record(of: $0, on: zone) }
            if records[zone]?.isEmpty == true { records[zone] = nil }
        }
        let balancing: ServiceBalancing? = new.map { ServiceBalancing($0, tasks: entry) }
        let balanced: [ObjectID: VirtualService] = balancing?.virtualServices ?? [:]
        for network in Set(balanced.keys).union((old?.virtualIPs ?? [:]).keys) {
            virtualServices[network, default: []][id: id] = balanced[network]
            if virtualServices[network]?.isEmpty == true { virtualServices[network] = nil }
        }
        let hasPorts: Bool = new?.ports.isEmpty == false
        let ingress: ObjectID? = hasPorts ? next.surroundings.networks.first { $0.spec.ingress == true }?.id : nil
        let published: [PublishedPort] = hasPorts ? balancing?.publishedPorts(ingress: ingress) ?? [] : []
        ports[id: id] = published.isEmpty ? nil : Ports(id: id, ports: published)
        if entry.disconnected.isEmpty { servicesWithLostTasks.remove(id) } else { servicesWithLostTasks.insert(id) }
        if hasPorts, entry.dualStackCount > 0 { dualStackPublishers.insert(id) } else { dualStackPublishers.remove(id) }
    }

    private mutating func move(_ task: ListedTask, from old: ObjectID?, to new: ObjectID?) {
        guard old != new else { return }
        if let old, tasksByNode[old]?.remove(task) != nil, tasksByNode[old]?.isEmpty == true { tasksByNode[old] = nil }
        if let new { tasksByNode[new, default: []].insert(task) }
    }

    /// By task.
    private static func changes(
        listed: (old: KeyedList<TaskEndpoint>, new: KeyedList<TaskEndpoint>),
        local: (old: KeyedList<TaskEndpoint>, new: KeyedList<TaskEndpoint>), also tasks: [ObjectID],
        includesUnchanged: Bool
    ) -> [ObjectID: TaskChange] {
        var changes: [ObjectID: TaskChange] = [:]
        guard includesUnchanged else {
            let changed: [ObjectID] = (listed.new.changes(since: listed.old) + local.new.changes(since: local.old)).map(
                \.id)
            for id in changed + tasks {
                changes[id] = (
                    .init(listed: listed.old[id: id], local: local.old[id: id]),
                    .init(listed: listed.new[id: id], local: local.new[id: id])
                )
            }
            return changes
        }
        let unknown: TaskChange = (.init(), .init())
        for task in listed.old { changes[task.id, default: unknown].old.listed = task }
        for task in listed.new { changes[task.id, default: unknown].new.listed = task }
        for task in local.old { changes[task.id, default: unknown].old.local = task }
        for task in local.new { changes[task.id, default: unknown].new.local = task }
        return changes
    }

    /// Of several claims to an address, that with the highest identifiers counts.
    private mutating func set(_ claim: Claim, _ addresses: [ObjectID: IPv4Address], isHeld: Bool) {
        let count: Int = taskCounts[claim.node, default: 0] + (isHeld ? 1 : -1)
        taskCounts[claim.node] = count > 0 ? count : nil
        for (network, address) in addresses {
            let all: [Claim] = (claims[network]?[address] ?? []).filter { $0 != claim } + (isHeld ? [claim] : [])
            claims[network, default: [:]][address] = all.isEmpty ? nil : all
            remotes[network, default: [:]][address] = all.max { ($0.service, $0.task) < ($1.service, $1.task) }?.node
            if claims[network]?.isEmpty == true { (claims[network], remotes[network]) = (nil, nil) }
        }
    }
}
