import SwarmCore

/// The ports that are in use on one node. A port on all addresses excludes the same port on any single address.
package struct PortClaims: Sendable {
    private var claimed: Set<PublishedPort.Key> = []
    /// The ports that are claimed on single addresses, without the address.
    private var bound: Set<PublishedPort.Key> = []
    private var boundForIPv6: Set<PublishedPort.Key> = []

    package init(_ keys: some Sequence<PublishedPort.Key>) {
        for key in keys { insert(key) }
    }

    package func conflicts(with key: PublishedPort.Key) -> Bool {
        if claimed.contains(key) { return true }
        guard key.isBound else { return bound.contains(key) }
        if claimed.contains(key.onAllAddresses) { return true }
        guard key.ipv6Address != nil else { return false }
        var wildcard: PublishedPort.Key = key
        wildcard.ipv6Address = IPv6Address(high: 0, low: 0)
        return key == wildcard ? boundForIPv6.contains(key.onAllAddresses) : claimed.contains(wildcard)
    }

    package mutating func insert(_ key: PublishedPort.Key) {
        claimed.insert(key)
        if key.isBound { bound.insert(key.onAllAddresses) }
        if key.ipv6Address != nil { boundForIPv6.insert(key.onAllAddresses) }
    }
}
