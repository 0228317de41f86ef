package import SwarmCore

/// The addresses of tasks that have left their networks, until the flows that lead to them are deleted.
///
/// A task that drains is still on its networks, so it keeps its connections.
package struct EndedTasks: Sendable, Equatable {
    /// The keys are the networks' IDs, and no set is empty.
    package private(set) var addresses: [String: Set<IPv4Address>] = [:]

    package init() {}

    /// Adds the addresses that only `old` has, and drops those that are in use again.
    package mutating func update(from old: DesiredNetworking, to new: DesiredNetworking) {
        var candidates: [String: Set<IPv4Address>] = addresses
        for (id, network) in new.networks {
            for address in old.networks[id].map({ network.remotes.changedAddresses(since: $0.remotes) }) ?? [] {
                candidates[id, default: []].insert(address)
            }
        }
        if new.sandboxes != old.sandboxes { candidates.merge(NetworkPlanner.members(old)) { $0.union($1) } }
        guard !candidates.isEmpty else { return }
        let members: [String: Set<IPv4Address>] = NetworkPlanner.members(new)
        for (id, found) in candidates {
            // A network that has left the node has taken its flows along.
            let ended: Set<IPv4Address>? = new.networks[id].map { network in
                found.subtracting(members[id] ?? []).filter { network.remotes[$0] == nil }
            }
            addresses[id] = ended?.isEmpty == false ? ended : nil
        }
    }

    /// Drops the addresses whose flows have been deleted.
    package mutating func remove(_ swept: Set<IPv4Address>, on network: String) {
        addresses[network]?.subtract(swept)
        if addresses[network]?.isEmpty == true { addresses[network] = nil }
    }
}
