import Ports
import SwarmCore

/// Collects a container's `--publish` entries.
enum HostBindings {
    /// The kernel forwards nothing for link-local, multicast and IPv4-mapped addresses.
    private static let unusable: [IPv6Subnet] = ["fe80::/10", "ff00::/8", "::ffff:0:0/96"].compactMap { IPv6Subnet($0) }

    /// The same port on `0.0.0.0` and on `::` becomes one entry for all addresses.
    static func add(_ binding: PortBinding, to ports: inout [PortBinding]) throws(SwarmError) {
        let address: String = binding.hostAddress
        let isIPv6: Bool = IPv6Address(address).map { parsed in !unusable.contains { $0.contains(parsed) } } ?? false
        guard address.isEmpty || isIPv6 || IPv4Address(address) != nil else {
            throw SwarmError(
                .invalidArgument,
                "invalid host address \"\(address)\": use an IPv4 address, or an IPv6 address that is not link-local")
        }
        let partners: [String] = address == "::" ? ["", "0.0.0.0"] : ["", "0.0.0.0"].contains(address) ? ["::"] : []
        let twin: Int? =
            partners.isEmpty
            ? nil
            : ports.lastIndex {
                $0.containerPort == binding.containerPort && $0.hostPort == binding.hostPort
                    && $0.transport == binding.transport && partners.contains($0.hostAddress)
            }
        if let twin { ports[twin].hostAddress = "" } else { ports.append(binding) }
    }
}
