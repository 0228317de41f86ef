package import SwarmCore

/// Chooses the subnet of the predefined network `bridge`.
package enum DefaultBridge {
    /// - Parameters:
    ///   - inUse: the subnet that running containers have. It cannot change under them.
    ///   - saved: the last choice. It is kept, because Docker may create `docker0` only after swarmd has started.
    ///   - taken: the host's routes and this node's other networks.
    /// - Returns: the first free subnet, or the preferred one if none is free.
    package static func subnet(inUse: IPv4Subnet?, saved: IPv4Subnet?, taken: [IPv4Subnet]) -> IPv4Subnet {
        if let inUse { return inUse }
        let preferred: [IPv4Subnet] = [saved, AgentFacts.defaultLocalSubnet].compactMap(\.self)
        // Downwards, because Docker allocates upwards. 172.31.0.0/16 is the default network of AWS.
        let large: [IPv4Subnet] = (18...30).reversed().map {
            IPv4Subnet(IPv4Address(172 << 24 | $0 << 16), prefixLength: 16)
        }
        let small: [IPv4Subnet] = (1..<16).reversed().map {
            IPv4Subnet(IPv4Address(192 << 24 | 168 << 16 | $0 << 12), prefixLength: 20)
        }
        // A VPN overrides the default route with routes shorter than /8, which claim no particular subnet.
        let claimed: [IPv4Subnet] = taken.filter { $0.prefixLength >= 8 }
        let free: IPv4Subnet? = (preferred + large + small).first { subnet in !claimed.contains { $0.overlaps(subnet) }
        }
        return free ?? preferred[0]
    }
}
