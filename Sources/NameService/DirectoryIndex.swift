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
    /// One record's addresses for a name. A lower rank hides a higher one; equal ranks are merged.
    private struct Entry: Sendable, Equatable {
        var rank: Int
        var addresses: [IPv4Address]
    }

    private enum Edit { case add, remove }

    let suffix: Name
    private let networkName: Name?
    private var entries: [Name: [Entry]] = [:]
    private var pointers: [IPv4Address: [String]] = [:]

    init(networkName: String) {
        self.networkName = Name(networkName)
        suffix = self.networkName?.lowercased ?? Name(uncheckedWire: [])
    }

    /// - Returns: nil for an unknown name, and no addresses for a service without tasks.
    func addresses(of name: Name) -> [IPv4Address]? {
        guard let found = entries[name] else { return nil }
        guard found.count > 1 else { return found.first?.addresses }
        let rank = found.lazy.map(\.rank).min()
        var seen: Set<IPv4Address> = []
        return found.filter { $0.rank == rank }.flatMap(\.addresses).filter { seen.insert($0).inserted }
    }

    /// The target of the address's PTR record.
    func name(of address: IPv4Address) -> Name? {
        guard let networkName, let text = pointers[address]?.first else { return nil }
        return Name(text)?.appending(networkName)
    }

    mutating func update(from old: NetworkZone?, to new: NetworkZone) {
        let services = Self.difference(old?.services ?? [], new.services)
        let endpoints = Self.difference(services.removed.flatMap(\.endpoints), services.added.flatMap(\.endpoints))
        let containers = Self.difference(old?.containers ?? [], new.containers)
        for service in services.removed { edit(.remove, service) }
        for endpoint in endpoints.removed { edit(.remove, endpoint) }
        for container in containers.removed { edit(.remove, container) }
        for service in services.added { edit(.add, service) }
        for endpoint in endpoints.added { edit(.add, endpoint) }
        for container in containers.added { edit(.add, container) }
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
        let all = service.endpoints.map(\.address)
        let own = service.virtualIP.map { [$0] } ?? all
        for (rank, name) in [(0, service.name)] + service.aliases.map({ (1, $0) }) {
            edit(change, name, Entry(rank: rank, addresses: own))
            edit(change, "tasks." + name, Entry(rank: rank, addresses: all))
        }
        if let address = service.virtualIP { Self.edit(change, service.name, in: &pointers[address]) }
    }

    private mutating func edit(_ change: Edit, _ endpoint: EndpointRecord) {
        let swapped = endpoint.taskName.split(separator: ".").reversed().joined(separator: ".")
        let addresses = [endpoint.address]
        for name in [endpoint.containerName, String(endpoint.containerID.prefix(12)), endpoint.taskName, swapped] {
            edit(change, name, Entry(rank: 2, addresses: addresses))
        }
        for name in endpoint.aliases { edit(change, name, Entry(rank: 3, addresses: addresses)) }
        Self.edit(change, endpoint.containerName, in: &pointers[endpoint.address])
    }

    private mutating func edit(_ change: Edit, _ container: ContainerRecord) {
        for name in container.names { edit(change, name, Entry(rank: 2, addresses: [container.address])) }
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
