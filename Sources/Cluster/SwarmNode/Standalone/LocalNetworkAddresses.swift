package import Overlay
package import Ports
import SwarmCore
import SwarmModel

/// Where a network of this node alone is, and who has which of its addresses.
extension LocalNetwork {
    /// The link of the host whose LAN it is. An internal network has none, whatever its options say: the LAN is a way
    /// out.
    package var parent: DesiredParent? { isInternal ? nil : DesiredParent(driver: driver, options: options) }

    /// The next address after the highest one taken, wrapping around: one just freed rests for a while.
    ///
    /// - Parameters:
    ///   - wanted: the address that it must be.
    ///   - taken: by containers; what the network keeps for itself needs not be among them.
    ///   - first: how far from the subnet's beginning they begin.
    /// - Returns: the address with the subnet's length.
    func freeAddress(
        wanted: IPv4Address?, besides taken: Set<IPv4Address>, from first: Int = 1
    ) throws(SwarmError) -> IPv4Subnet {
        let held = taken.union([gateway, subnet.network, subnet.broadcast] + (reserved ?? [:]).values)
        if let wanted {
            guard subnet.contains(wanted) else {
                throw SwarmError(.failedPrecondition, "no configured subnet contains IP address \(wanted)")
            }
            guard !held.contains(wanted) else { throw SwarmError(.failedPrecondition, "Address already in use") }
            return IPv4Subnet(wanted, prefixLength: subnet.prefixLength)
        }
        let range = self.range ?? subnet
        let offset = { (address: IPv4Address) in Int(address.value) - Int(subnet.network.value) }
        let first = max(offset(range.network), first)
        let count = min(offset(range.broadcast) + 1, offset(subnet.broadcast)) - first
        let highest = taken.filter { range.contains($0) }.max().map(offset)
        let start = count > 0 ? highest.map { (($0 + 1 - first) % count + count) % count } ?? 0 : 0
        for step in 0..<max(count, 0) {
            let candidate = subnet.network.advanced(by: first + (start + step) % count)
            if !held.contains(candidate) { return IPv4Subnet(candidate, prefixLength: subnet.prefixLength) }
        }
        throw SwarmError(.resourceExhausted, "no available IPv4 addresses on network \(name) (\(subnet))")
    }
}

extension StandaloneEndpoint {
    /// The IPv4 address that `--ip` or `--ip6` asks for. A network without IPv6 ignores `--ip6`.
    func requiredAddress(on network: LocalNetwork) throws(SwarmError) -> IPv4Address? {
        guard let wantedIPv6Address, network.ipv6Mapping != nil else { return wantedAddress }
        return try DualStack.ipv4Address(
            for: wantedIPv6Address, beside: wantedAddress, on: network.name, mapping: network.ipv6Mapping)
    }
}
