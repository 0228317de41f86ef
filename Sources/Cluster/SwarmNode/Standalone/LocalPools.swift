import SwarmCore

/// Docker's default address pools, from which a node chooses the subnets of its own networks.
enum LocalPools {
    static func subnet(avoiding used: [IPv4Subnet]) -> IPv4Subnet? {
        let large = (17...31).map { IPv4Subnet(IPv4Address(172 << 24 | $0 << 16), prefixLength: 16) }
        let small = (0..<16).map {
            IPv4Subnet(IPv4Address(192 << 24 | 168 << 16 | $0 << 12), prefixLength: 20)
        }
        return (large + small).first { candidate in !used.contains { $0.overlaps(candidate) } }
    }
}
