package import SwarmCore

/// The addresses with which IPv6 clients reach tasks that have only IPv4.
///
/// The host's NAT moves both addresses of a connection into ``prefix``. A stateless program on the uplink then swaps
/// the IPv6 header for an IPv4 header with the last 32 bits of each address (RFC 7915), and back for replies.
package enum IPv6Translator {
    /// Its 16-bit words add up to 0xffff, so TCP and UDP checksums are the same in both families.
    package static let prefix: IPv6Subnet = IPv6Subnet(
        IPv6Address(high: 0xfd73_776d_6400_271e, low: 0), prefixLength: 96)
    /// The addresses that tasks see. The range is reserved, and unlike a private one, no server trusts it by default.
    package static let clients: IPv4Subnet = IPv4Subnet(IPv4Address(240 << 24 | 6 << 16), prefixLength: 16)
    /// TCP segments fit every IPv6 path, because ICMP is not translated and path MTU discovery would fail.
    package static let segmentSize: Int = 1220

    package static func address(for address: IPv4Address) -> IPv6Address {
        IPv6Address(high: prefix.address.high, low: UInt64(address.value))
    }
}
