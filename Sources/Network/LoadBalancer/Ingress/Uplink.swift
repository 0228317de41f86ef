package import SwarmCore

/// The routed veth pair between a network's namespace and the host.
///
/// The host sees only the pair's two link-local addresses, so the network's subnet may overlap anything that the host
/// can reach.
package struct Uplink: Sendable, Equatable {
    /// The name of the end inside the network's namespace.
    package static let innerName: String = "up0"
    /// 169.254.64.0/18 holds this many pairs. Cloud metadata services lie outside that range.
    package static let countMax: Int = 8192
    private static let firstAddress: UInt32 = 169 << 24 | 254 << 16 | 64 << 8

    package var number: Int

    package init(number: Int) { self.number = number }

    package var hostAddress: IPv4Address { IPv4Address(Self.firstAddress + UInt32(number) * 2) }
    package var networkAddress: IPv4Address { hostAddress.advanced(by: 1) }
    package var subnet: IPv4Subnet { IPv4Subnet(hostAddress, prefixLength: 31) }
    /// In a unique-local /96 whose last 32 bits are the IPv4 address.
    package var hostAddress6: IPv6Address { Self.ipv6Address(for: hostAddress) }
    package var networkAddress6: IPv6Address { Self.ipv6Address(for: networkAddress) }
    package static func ipv6Address(for address: IPv4Address) -> IPv6Address {
        IPv6Address(high: 0xfd73_776d_6400_0000, low: UInt64(address.value))
    }
    package func name(prefix: String) -> String { "\(prefix)u\(number)" }
}
