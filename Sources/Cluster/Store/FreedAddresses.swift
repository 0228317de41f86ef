import HashTreeCollections
package import SwarmCore
package import SwarmModel

/// The addresses and automatic ports that were in use and are free again, in the order in which they were freed.
///
/// Proxies and clients remember them, so the allocator uses the latest last. Every manager derives the same order from
/// the log, and snapshots carry it.
package struct FreedAddresses: Sendable, Equatable {
    /// For each network. Older ones count as never used.
    package static let maximumCount: Int = 4096
    /// No network has this ID.
    private static let portsKey: ObjectID = "ports"

    private var lists: TreeDictionary<ObjectID, [UInt32]> = [:]

    var isEmpty: Bool { lists.isEmpty }

    /// Oldest first.
    package func addresses(onNetwork id: ObjectID) -> [IPv4Address] { (lists[id] ?? []).map { IPv4Address($0) } }
    /// Oldest first.
    package var ports: [UInt32] { lists[Self.portsKey] ?? [] }

    private struct Held: Hashable {
        var key: ObjectID
        var number: UInt32
    }

    mutating func record(_ change: StoreChange, networks: Table<Network>) {
        if case .network(let network)? = change.before, change.after == nil { lists[network.id] = nil }
        let (before, after): ([Held], [Held]) = (Self.held(by: change.before), Self.held(by: change.after))
        guard before != after else { return }
        let (old, new): (Set<Held>, Set<Held>) = (Set(before), Set(after))
        for taken in after where !old.contains(taken) {
            guard let position = lists[taken.key]?.firstIndex(of: taken.number) else { continue }
            lists[taken.key]?.remove(at: position)
            if lists[taken.key]?.isEmpty == true { lists[taken.key] = nil }
        }
        for freed in before where !new.contains(freed) && (freed.key == Self.portsKey || networks.contains(freed.key)) {
            lists[freed.key, default: []].append(freed.number)
            if lists[freed.key]?.count ?? 0 > Self.maximumCount { lists[freed.key]?.removeFirst() }
        }
    }

    private static func held(by object: StoreObject?) -> [Held] {
        switch object {
        case .task(let task)? where !task.status.state.isTerminal:
            return (task.networksAttachments ?? []).compactMap { attachment in
                attachment.addresses?.first.map { Held(key: attachment.network.id, number: $0.address.value) }
            }
        case .service(let service)?:
            let addresses: [Held] = (service.endpoint.virtualIPs ?? []).compactMap { virtualIP in
                virtualIP.addr.map { Held(key: virtualIP.networkID ?? "", number: $0.address.value) }
            }
            let ports: [UInt32] = (service.endpoint.ports ?? []).compactMap(\.publishedPort)
            return addresses + ports.filter(PortConfig.dynamicRange.contains).map { Held(key: portsKey, number: $0) }
        default: return []
        }
    }
}

extension FreedAddresses: Codable {
    private struct Entry: Codable {
        var id: ObjectID
        var numbers: [UInt32]
    }

    package init(from decoder: any Decoder) throws {
        for entry in try [Entry](from: decoder) { lists[entry.id] = entry.numbers }
    }

    package func encode(to encoder: any Encoder) throws {
        try lists.map { Entry(id: $0.key, numbers: $0.value) }.sorted { $0.id < $1.id }.encode(to: encoder)
    }
}
