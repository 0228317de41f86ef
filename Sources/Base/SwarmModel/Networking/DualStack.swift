package import SwarmCore

/// The rules for the IPv6 subnet of a swarm network or a local one.
package enum DualStack {
    /// swarmd's own addresses: the uplinks, the ingress network and the translator.
    package static let reserved: IPv6Subnet = IPv6Subnet(
        IPv6Address(high: 0xfd73_776d_6400_0000, low: 0), prefixLength: 48)
    /// The smallest MTU that carries IPv6 (RFC 8200).
    package static let smallestMTU: Int = 1280
    /// Loopback and IPv4-mapped, link-local, and multicast addresses.
    private static let unusable: [IPv6Subnet] = ["::/16", "fe80::/10", "ff00::/8"].compactMap { IPv6Subnet($0) }

    /// A unique-local /64 with a random global identifier (RFC 4193) that overlaps none of `taken`.
    package static func randomSubnet(
        avoiding taken: [IPv6Subnet], using generator: inout some RandomNumberGenerator
    ) throws(SwarmError) -> IPv6Subnet {
        for _ in 0..<64 {
            let high: UInt64 = 0xfd << 56 | generator.next() & 0x00ff_ffff_ffff_0000
            let subnet: IPv6Subnet = IPv6Subnet(IPv6Address(high: high, low: 0), prefixLength: 64)
            if !(taken + [reserved]).contains(where: subnet.overlaps) { return subnet }
        }
        throw SwarmError(.resourceExhausted, "no free IPv6 subnet was found in fd00::/8: give an IPv6 --subnet")
    }

    /// Checks the IPv6 entry of a network's address ranges against the IPv4 entry. Nil if there is no IPv6 entry.
    package static func subnet(in configs: [IPAMConfig]) throws(SwarmError) -> IPv6Subnet? {
        let entries: [IPAMConfig] = configs.filter(\.isIPv6)
        guard let entry = entries.first, let text = entry.subnet else { return nil }
        func invalid(_ reason: String) -> SwarmError {
            SwarmError(.invalidArgument, "invalid IPv6 subnet \(text): \(reason)")
        }
        guard entries.count == 1 else { throw invalid("a network can have only one IPv6 subnet") }
        guard let subnet = IPv6Subnet(text)?.canonical else { throw invalid("use CIDR notation, as in fd00:1::/64") }
        guard !unusable.contains(where: subnet.overlaps) else {
            throw invalid("the kernel routes no such addresses to containers; use a subnet of fd00::/8")
        }
        guard !subnet.overlaps(reserved) else { throw invalid("it overlaps \(reserved), which swarmd uses itself") }
        let ipv4Entry: IPAMConfig? = configs.first { IPv4Subnet($0.subnet ?? "") != nil }
        let ipv4: IPv4Subnet? = IPv4Subnet(ipv4Entry?.subnet ?? "")
        let longest: Int = 96 + (ipv4?.prefixLength ?? 30)
        guard subnet.prefixLength <= longest else {
            throw invalid(
                "it needs an address for each one of \(ipv4?.description ?? "the IPv4 subnet"); "
                    + "use a /\(longest) or a larger subnet")
        }
        guard (entry.range ?? "").isEmpty, (entry.auxiliaryAddresses ?? [:]).isEmpty else {
            throw invalid("IPv6 addresses follow the IPv4 ones, so give --ip-range and --aux-address for IPv4 only")
        }
        if let asked = entry.gateway, !asked.isEmpty {
            var gateway: IPv6Address = IPv6Address(high: subnet.address.high, low: subnet.address.low | 1)
            if let ipv4, let chosen = IPv4Address(ipv4Entry?.gateway ?? "") {
                gateway = IPv6Mapping(ipv4: ipv4, ipv6: subnet).address(for: chosen)
            }
            guard IPv6Address(asked) == gateway else {
                throw invalid("its gateway follows the IPv4 gateway and is \(gateway), not \(asked); leave it out")
            }
        }
        return subnet
    }

    /// The beginning of a chosen IPv4 subnet: as much of it as the IPv6 subnet has addresses for.
    package static func fit(_ ipv4: IPv4Subnet, to ipv6: IPv6Subnet?) -> IPv4Subnet {
        IPv4Subnet(ipv4.network, prefixLength: max(ipv4.prefixLength, (ipv6?.prefixLength ?? 0) - 96))
    }

    /// The IPv4 address that a container must get in order to have the IPv6 address that it asks for (`--ip6`).
    package static func ipv4Address(
        for wanted: IPv6Address, beside ipv4: IPv4Address?, on network: String, mapping: IPv6Mapping?
    ) throws(SwarmError) -> IPv4Address {
        func refusal(_ reason: String) -> SwarmError {
            SwarmError(.invalidArgument, "cannot use the address \(wanted) on network \(network): \(reason)")
        }
        guard let mapping else { throw refusal("the network has no IPv6 subnet; create it with --ipv6") }
        let rule: String = "a container's IPv6 and IPv4 addresses have the same offset in their subnets"
        if let ipv4, mapping.address(for: ipv4) != wanted {
            throw refusal("\(rule), so \(ipv4) goes with \(mapping.address(for: ipv4)); give only one of the two")
        }
        guard let address = mapping.ipv4Address(for: wanted) else {
            let last: IPv6Address = mapping.address(for: mapping.ipv4.broadcast.advanced(by: -1))
            throw refusal("\(rule), so choose one of \(mapping.ipv6) up to \(last)")
        }
        return address
    }
}

extension IPAMConfig {
    package var isIPv6: Bool { subnet?.utf8.contains(UInt8(ascii: ":")) == true }
}

extension IPv6Mapping {
    /// The IPv6 address that goes with an IPv4 address, with the subnet's prefix length.
    package func interfaceAddress(for address: IPv4Address) -> IPv6Subnet {
        IPv6Subnet(self.address(for: address), prefixLength: ipv6.prefixLength)
    }
}

extension NetworkSpec {
    /// Whether a network that is created from this spec is dual-stack. Other kinds of network ignore `ipv6Enabled`.
    package var isDualStack: Bool {
        (ipv6Enabled == true || ipamOptions?.configs?.contains(where: \.isIPv6) == true)
            && driverName != "macvlan" && !isConfiguredByNodes
    }
}

extension AttachedNetwork {
    /// By the allocated subnets, because earlier releases stored `ipv6Enabled` without giving a network IPv6.
    package var isDualStack: Bool { ipamOptions?.configs?.last?.isIPv6 == true }

    package var ipv6Mapping: IPv6Mapping? {
        guard isDualStack, let configs = ipamOptions?.configs, let ipv4 = IPv4Subnet(configs.first?.subnet ?? ""),
            let ipv6 = IPv6Subnet(configs.last?.subnet ?? "")
        else { return nil }
        return IPv6Mapping(ipv4: ipv4, ipv6: ipv6)
    }
}
