import SwarmCore

/// The lookup tables for a ``ServiceDirectory``. An update indexes only the records that changed.
package struct DirectoryIndex: Sendable {
    private var directory = ServiceDirectory()
    /// By network ID.
    private(set) var networks: [String: ZoneIndex] = [:]

    package init(_ directory: ServiceDirectory = ServiceDirectory()) { update(to: directory) }

    /// - Returns: whether any record changed.
    @discardableResult
    package mutating func update(to new: ServiceDirectory) -> Bool {
        defer { directory = new }
        var isChanged = false
        for id in directory.networks.keys where new.networks[id] == nil {
            networks[id] = nil
            isChanged = true
        }
        for (id, zone) in new.networks {
            var old = directory.networks[id]
            guard old != zone else { continue }
            if old?.name != zone.name { (old, networks[id]) = (nil, ZoneIndex(networkName: zone.name)) }
            networks[id]?.update(from: old, to: zone)
            isChanged = true
        }
        return isChanged
    }
}

/// The lookup tables of one network.
struct ZoneIndex: Sendable {
    /// A lower rank hides a higher one; equal ranks are merged.
    enum Rank: Comparable {
        case serviceName, serviceAlias, containerName, containerAlias
        /// Any name of a task that does not serve.
        case fallback(Int)

        var isFallback: Bool { self > .containerAlias }
    }

    /// One record's addresses for a name.
    struct Entry: Sendable, Equatable {
        var rank: Rank
        var addresses: [IPv4Address]
        var stack: String?
        /// Nil for the names of a single task or container.
        var serviceID: String?
        var listsTasks = false
        var isIPv4Only = false
        /// The service's own tasks get these instead, because members of a cluster find each other before they listen.
        var memberAddresses: [IPv4Address]?
    }

    private enum Edit { case add, remove }

    let suffix: Name
    private let networkName: Name?
    private(set) var ipv6: IPv6Mapping?
    private(set) var services = KeyedList<ServiceRecord>()
    private(set) var entries: [Name: [Entry]] = [:]
    /// The services that have each name as the host name of a slot.
    private(set) var slotHostnames: [Name: [String]] = [:]
    private var pointers: [IPv4Address: [String]] = [:]
    /// By service: the addresses of its serving tasks, in ascending order.
    private var taskAddresses: [String: [IPv4Address]] = [:]

    init(networkName: String) {
        self.networkName = Name(networkName)
        suffix = self.networkName?.lowercased ?? Name(uncheckedWire: [])
    }

    /// The target of the address's PTR record.
    func name(of address: IPv4Address) -> Name? {
        guard let networkName, let text = pointers[address]?.first else { return nil }
        return Name(text)?.appending(networkName)
    }

    /// The name, followed by the network's if that is a domain name too.
    func qualified(_ text: String) -> Name? {
        guard let name = Name(text), !name.wire.isEmpty else { return nil }
        return networkName.flatMap(name.appending) ?? name
    }

    /// Nil on an IPv4-only network, and for an endpoint outside the swarm.
    func ipv6Address(for address: IPv4Address) -> IPv6Address? {
        guard let ipv6, ipv6.ipv4.contains(address) else { return nil }
        return ipv6.address(for: address)
    }

    mutating func update(from old: NetworkZone?, to new: NetworkZone) {
        for change in new.services.changes(since: services) { replace(change.old, with: change.new) }
        (services, ipv6) = (new.services, new.ipv6)
        let containers = Self.difference(old?.containers ?? [], new.containers)
        for container in containers.removed { edit(.remove, container) }
        for container in containers.added { edit(.add, container) }
    }

    private mutating func replace(_ old: ServiceRecord?, with new: ServiceRecord?) {
        func changes(_ list: (ServiceRecord) -> KeyedList<EndpointRecord>) -> ([EndpointRecord], [EndpointRecord]) {
            let (before, after) = (old.map(list) ?? [], new.map(list) ?? [])
            guard old?.stack == new?.stack else { return (Array(before), Array(after)) }
            let changes = after.changes(since: before)
            return (changes.compactMap(\.old), changes.compactMap(\.new))
        }
        let (serving, fallbacks) = (changes(\.endpoints), changes(\.fallbacks))
        let endpoints = (removed: serving.0 + fallbacks.0, added: serving.1 + fallbacks.1)
        if let old { edit(.remove, old) }
        for endpoint in endpoints.removed { edit(.remove, endpoint, stack: old?.stack) }
        var addresses = old.flatMap { taskAddresses.removeValue(forKey: $0.id) } ?? []
        if let new {
            for endpoint in serving.0 { addresses.removeInOrder(endpoint.address) }
            for endpoint in serving.1 { addresses.insertInOrder(endpoint.address) }
            taskAddresses[new.id] = addresses
            edit(.add, new)
        }
        for endpoint in endpoints.added { edit(.add, endpoint, stack: new?.stack) }
    }

    /// The difference of two lists, ignoring order. Equal beginnings and ends are skipped without hashing.
    private static func difference<Item: Hashable>(_ old: [Item], _ new: [Item]) -> (removed: [Item], added: [Item]) {
        var (old, new) = (old[...], new[...])
        while !old.isEmpty, old.first == new.first { (old, new) = (old.dropFirst(), new.dropFirst()) }
        while !old.isEmpty, old.last == new.last { (old, new) = (old.dropLast(), new.dropLast()) }
        guard old.count > 1, new.count > 1 else { return (Array(old), Array(new)) }
        var unmatched: [Item: Int] = [:]
        for item in old { unmatched[item, default: 0] += 1 }
        var added: [Item] = []
        for item in new {
            if let count = unmatched[item], count > 0 { unmatched[item] = count - 1 } else { added.append(item) }
        }
        return (unmatched.flatMap { repeatElement($0.key, count: $0.value) }, added)
    }

    private mutating func edit(_ change: Edit, _ service: ServiceRecord) {
        let all = taskAddresses[service.id] ?? []
        var own = Entry(
            rank: .serviceName, addresses: service.virtualIP.map { [$0] } ?? service.withoutWaiting(all),
            stack: service.stack, serviceID: service.id, isIPv4Only: service.isIPv4Only && service.virtualIP != nil)
        if service.virtualIP == nil, service.waiting != nil { own.memberAddresses = all }
        var tasks = Entry(
            rank: .serviceName, addresses: all, stack: service.stack, serviceID: service.id, listsTasks: true)
        for name in [service.name] + service.aliases {
            edit(change, name, own)
            edit(change, "tasks." + name, tasks)
            if let replicas = service.replicas {
                edit(change, "replicas." + name, Entry(rank: own.rank, addresses: replicas, stack: service.stack))
            }
            (own.rank, tasks.rank) = (.serviceAlias, .serviceAlias)
        }
        for name in (service.slotHostnames ?? []).compactMap({ Name($0)?.lowercased }) {
            Self.edit(change, service.id, in: &slotHostnames[name])
        }
        if let address = service.virtualIP { Self.edit(change, service.name, in: &pointers[address]) }
    }

    private mutating func edit(_ change: Edit, _ endpoint: EndpointRecord, stack: String?) {
        let swapped = endpoint.taskName.split(separator: ".").reversed().joined(separator: ".")
        let (addresses, fallback) = ([endpoint.address], endpoint.fallbackRank.map(Rank.fallback))
        for name in [endpoint.containerName, String(endpoint.containerID.prefix(12)), endpoint.taskName, swapped] {
            edit(change, name, Entry(rank: fallback ?? .containerName, addresses: addresses, stack: stack))
        }
        for name in endpoint.aliases {
            edit(change, name, Entry(rank: fallback ?? .containerAlias, addresses: addresses, stack: stack))
        }
        Self.edit(change, endpoint.containerName, in: &pointers[endpoint.address])
    }

    private mutating func edit(_ change: Edit, _ container: ContainerRecord) {
        for name in container.names { edit(change, name, Entry(rank: .containerName, addresses: [container.address])) }
        if let name = container.names.first { Self.edit(change, name, in: &pointers[container.address]) }
    }

    /// Text that is not a domain name cannot be queried and is left out.
    private mutating func edit(_ change: Edit, _ text: String, _ entry: Entry) {
        guard let name = Name(text)?.lowercased, !name.wire.isEmpty else { return }
        Self.edit(change, entry, in: &entries[name])
    }

    private static func edit<Item: Equatable>(_ change: Edit, _ item: Item, in list: inout [Item]?) {
        switch change {
        case .add:
            if list == nil { list = [item] } else { list?.append(item) }
        case .remove:
            if let position = list?.firstIndex(of: item) { list?.remove(at: position) }
            if list?.isEmpty == true { list = nil }
        }
    }
}
