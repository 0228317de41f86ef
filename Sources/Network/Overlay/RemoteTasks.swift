package import SwarmCore

/// The tasks of one network that run on other nodes: for each task's address, the data-path address of its node.
package struct RemoteTasks: Sendable, Equatable, ExpressibleByDictionaryLiteral {
    private struct Entry: Sendable, Equatable, Identifiable {
        let id: IPv4Address
        let node: IPv4Address
    }
    private var entries = KeyedList<Entry>()

    package init(_ nodes: [IPv4Address: IPv4Address]) { for (address, node) in nodes { self[address] = node } }

    package init(dictionaryLiteral elements: (IPv4Address, IPv4Address)...) {
        for (address, node) in elements { self[address] = node }
    }

    package var count: Int { entries.count }
    package var isEmpty: Bool { entries.isEmpty }

    package var nodesByAddress: [IPv4Address: IPv4Address] {
        Dictionary(uniqueKeysWithValues: entries.map { ($0.id, $0.node) })
    }

    package subscript(address: IPv4Address) -> IPv4Address? {
        get { entries[id: address]?.node }
        set { entries[id: address] = newValue.map { Entry(id: address, node: $0) } }
    }

    /// The addresses that were added, removed or moved to another node.
    func changedAddresses(since old: RemoteTasks) -> [IPv4Address] { entries.changes(since: old.entries).map(\.id) }
}
