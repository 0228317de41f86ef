import LoadBalancer
import Overlay
import SwarmCore

/// Which of the addresses that services limit their ports to are addresses of this node.
struct AddressPresence {
    /// The managers learn nothing about further ones.
    private static let maximumCount: Int = 256

    private var wanted: [IPSubnet] = []
    private var found: [String: Bool] = [:]

    mutating func setPorts(_ ports: [PublishedPort]) {
        let all: Set<IPSubnet> = Set(ports.flatMap(\.policy.addresses))
        wanted = Array(all.sorted { $0.description < $1.description }.prefix(Self.maximumCount))
    }

    /// Nil if nothing has changed. A new IPv6 address causes no repair, so those are read here.
    ///
    /// A limited port that another program holds is listed as false, under a name such as `53/udp`.
    mutating func update(_ observed: ObservedNetworking, socket: NetlinkSocket) -> [String: Bool]? {
        var (now, ipv6): ([String: Bool], [NetlinkIPv6.Address]?) = ([:], nil)
        let host: ObservedHost = observed.host
        let taken = (observed.hostRuleset?.limits ?? [:]).filter { !observed.reservedPorts.isSuperset(of: $1.sockets) }
        for key in taken.keys.sorted().prefix(Self.maximumCount) { now[key.description] = false }
        for address in wanted {
            switch address {
            // Every node has those of loopback.
            case .v4(let subnet) where subnet.contains(IPv4Address(127 << 24 | 1)) || subnet.address.octets.0 == 127:
                break
            case .v4(let subnet): now[address.description] = host.localSubnets.contains(where: subnet.overlaps)
            case .v6(let subnet):
                if ipv6 == nil { ipv6 = try? NetlinkIPv6(socket).addresses() }
                now[address.description] = ipv6?.contains { subnet.contains($0.subnet.address) }
            }
        }
        return exchange(&found, with: now) == now ? nil : now
    }
}
