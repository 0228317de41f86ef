import SwarmCore

/// The ports that are in use on one node. A port on all addresses excludes the same port on any single address.
package struct PortClaims: Sendable {
    private var claimed: Set<PublishedPort.Key> = []
    /// The ports that are claimed on single addresses, without the address.
    private var bound: Set<PublishedPort.Key> = []

    package init(_ keys: some Sequence<PublishedPort.Key>) {
        for key in keys { insert(key) }
    }

    package func conflicts(with key: PublishedPort.Key) -> Bool {
        claimed.contains(key) || (key.address == nil ? bound.contains(key) : claimed.contains(key.onAllAddresses))
    }

    package mutating func insert(_ key: PublishedPort.Key) {
        claimed.insert(key)
        if key.address != nil { bound.insert(key.onAllAddresses) }
    }
}
