package import SwarmCore

/// The addresses to which a service limits a port. On all other addresses, the port is left to other programs.
package struct AddressLimit: Sendable, Hashable {
    private static let loopback: IPv4Subnet = IPv4Subnet(IPv4Address(127 << 24), prefixLength: 8)

    package private(set) var ipv4: [IPv4Subnet] = []
    /// Nil if the list has a subnet. The port is then reserved on all IPv6 addresses, and ``PortAdmission`` chooses.
    private(set) var ipv6: [IPv6Address]? = []

    /// Nil if the port needs all addresses: a subnet such as `0.0.0.0/0` takes it on every loopback address, too.
    package init?(_ addresses: [IPSubnet]) {
        guard !addresses.isEmpty else { return nil }
        for address in addresses {
            switch address {
            case .v4(let subnet):
                guard subnet.address.value != 0, subnet.prefixLength == 32 || !subnet.overlaps(Self.loopback) else {
                    return nil
                }
                ipv4.append(subnet)
            case .v6(let subnet):
                if subnet.prefixLength == 128, Self.isBindable(subnet.address) {
                    ipv6?.append(subnet.address)
                } else {
                    ipv6 = nil
                }
            }
        }
    }

    /// The sockets that reserve the port on a node whose IPv4 addresses are `own`.
    package func sockets(of port: PublishedPort.Key, own: [IPv4Address], hasIPv6: Bool) -> [PublishedPort.Key] {
        let addresses: [IPv4Address] = ipv4.flatMap { $0.prefixLength == 32 ? [$0.address] : own.filter($0.contains) }
        var keys: Set<PublishedPort.Key> = Set(
            addresses.map { PublishedPort.Key(transport: port.transport, port: port.port, address: $0) })
        for address in ipv6 ?? [IPv6Address(high: 0, low: 0)] where hasIPv6 {
            var key: PublishedPort.Key = port
            key.ipv6Address = address
            keys.insert(key)
        }
        return keys.sorted()
    }

    /// Global, unique-local or loopback. A link-local address would need its link.
    private static func isBindable(_ address: IPv6Address) -> Bool {
        address.high >> 61 == 1 || address.high >> 57 == 0x7e || address == IPv6Address(high: 0, low: 1)
    }
}
