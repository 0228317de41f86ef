package import Ports
package import SwarmCore
package import SwarmModel

/// The IPv6 subnets that networks have already.
package struct IPv6Subnets {
    /// In a local network that is being created: the node chooses the subnet.
    package static let any: IPv6Subnet = IPv6Subnet(IPv6Address(high: 0, low: 0), prefixLength: 0)

    private let taken: [(network: String, subnet: IPv6Subnet)]

    /// `shown` names a network in errors.
    package init(
        _ networks: [Network], local: [LocalNetwork] = [], shown: (Network) -> String = { "network " + $0.spec.name }
    ) {
        taken =
            networks.compactMap { network in network.ipv6Subnet.map { (shown(network), $0) } }
            + local.compactMap { network in network.ipv6Subnet.map { ("network " + network.name, $0) } }
    }

    /// The subnet for a new dual-stack network: the one that was asked for if it is free, or else a random one.
    package func claim(
        _ asked: IPv6Subnet?, using generator: inout some RandomNumberGenerator
    ) throws(SwarmError) -> IPv6Subnet {
        guard let asked else { return try DualStack.randomSubnet(avoiding: taken.map(\.subnet), using: &generator) }
        guard let other = taken.first(where: { $0.subnet.overlaps(asked) }) else { return asked }
        throw SwarmError(
            .invalidArgument,
            "invalid pool request: Pool overlaps with other one on this address space: \(asked) and "
                + "\(other.network) (\(other.subnet))")
    }
}
