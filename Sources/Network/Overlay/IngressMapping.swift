package import SwarmCore

extension IPv6Mapping {
    /// The same on every node. Only tasks that are on a dual-stack network get an address of it.
    package init(ingress subnet: IPv4Subnet) { self.init(ipv4: subnet, ipv6: Self.ingressSubnet) }

    static let ingressSubnet: IPv6Subnet = IPv6Subnet(
        IPv6Address(high: 0xfd73_776d_6400_0001, low: 0), prefixLength: 64)
}
