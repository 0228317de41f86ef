import SwarmCore

/// Where clients from outside arrive. Only reports and the rule for IPv6 depend on it; the refusals cover any address.
struct HostEntrances {
    struct Entrance {
        /// A position in ``FirewallMirror/links``.
        let link: Int
        let address: UInt128
    }

    /// The public addresses, or else those of the default route's interface. Neither list is empty.
    private let ipv4: [Entrance]
    private let ipv6: [Entrance]
    /// Whether IPv6 clients can reach the host at all.
    let hasIPv6: Bool
    private let linkSubnet: IPv4Subnet

    init(_ host: HostFacts, links: [String], aliases: [LinkAlias]) {
        let isAliased = aliases.contains { $0.hook == .forward && $0.address == .destination }
        linkSubnet = isAliased ? LinkAlias.subnet : LinkAlias.realSubnet
        func entrance(_ interface: String, _ address: NumberSet) -> Entrance {
            Entrance(link: FirewallMirror.position(of: interface, in: links), address: address.first)
        }
        let route = host.routes.first { $0.subnet.prefixLength == 0 }?.interface
        let own = host.addresses.filter { $0.interface != "lo" && !$0.interface.hasPrefix(NetworkChecks.linkPrefix) }
        let candidates = [
            own.filter { DataPath.isPublic($0.subnet.address) }, own.filter { $0.interface == route }, own,
        ]
        // An address with a label, such as eth0:1, is on the interface before the colon.
        let found = (candidates.first { !$0.isEmpty } ?? []).map {
            entrance(
                String($0.interface.prefix { $0 != ":" }),
                NumberSet(.v4(IPv4Subnet($0.subnet.address, prefixLength: 32))))
        }
        ipv4 = found.isEmpty ? [entrance("", ClientSpace(isIPv6: false).unicast)] : found
        let space = ClientSpace(isIPv6: true)
        let all = host.ipv6Addresses.filter { !$0.interface.hasPrefix(NetworkChecks.linkPrefix) }.map {
            entrance($0.interface, NumberSet(.v6(IPv6Subnet($0.address, prefixLength: 128))))
        }.filter { space.unicast.contains($0.address) }
        let global = all.filter { space.clients(.public).contains($0.address) }
        hasIPv6 = !all.isEmpty
        ipv6 = !global.isEmpty ? global : hasIPv6 ? all : [entrance("", space.unicast)]
    }

    func list(isIPv6: Bool) -> [Entrance] { isIPv6 ? ipv6 : ipv4 }

    /// The destinations that a chain sees. A forward chain sees an address on one of swarmd's links.
    func destinations(at hook: Firewall.Hook, isIPv6: Bool) -> [UInt128] {
        guard hook == .forward else { return list(isIPv6: isIPv6).map(\.address) }
        let subnet = isIPv6 ? IPSubnet("fd73:776d:6400::/48") : .v4(linkSubnet)
        return subnet.map { [NumberSet($0).first + 2] } ?? []
    }
}

extension NumberSet {
    fileprivate var first: UInt128 { ranges.first?.lowerBound ?? 0 }
}
