import LoadBalancer
package import SwarmCore

/// The nftables table that sends replies out by the interface where their connection came in, for one IP version of a
/// container with ``OwnRouting``.
///
/// No routing rule can do that: a rule that is added without a priority, as by wg-quick, goes before all others except
/// the one for the table `local`. So a reply that is about to leave another way gets a placeholder as its destination,
/// which has a route in `local`. It gets its real destination back once it has been routed again.
package struct ReplyTable: Sendable, Equatable {
    package enum Way: Sendable, Equatable {
        case ipv4(address: IPv4Address, gateway: IPv4Address)
        case ipv6(address: IPv6Address, gateway: IPv6Address)
    }

    package static let name: String = "swarmd_replies"
    /// 192.0.0.8, the dummy address of RFC 7600.
    package static let placeholder: IPv4Address = IPv4Address(0xc000_0008)
    /// 100::d9, in the discard prefix of RFC 6666.
    package static let ipv6Placeholder: IPv6Address = IPv6Address(high: 0x0100 << 48, low: 0xd9)
    package static let removal: String = ["ip", "ip6"].map { WholeTable.removal(of: "\($0) \(name)") }.joined()
    private static let mark: Int = 217
    private static let datagramClientsMax: Int = 65_535

    package let link: String
    package let way: Way

    /// The tables that a container needs, given what the kernel has of it.
    package static func all(for sandbox: ObservedSandbox, ipv6: IPv6Sandbox?) -> [ReplyTable] {
        guard let path = sandbox.returnPath, path.ownRouting != nil,
            let index = sandbox.interfaces.first(where: { $0.value.address == path.address })?.key
        else { return [] }
        var tables: [ReplyTable] = [
            ReplyTable(link: "eth\(index)", way: .ipv4(address: path.address, gateway: path.gateway))
        ]
        if let route = ipv6?.route, let own = ipv6?.addresses[route.index] {
            tables.append(
                ReplyTable(link: "eth\(route.index)", way: .ipv6(address: own.address, gateway: route.gateway)))
        }
        return tables
    }

    /// One transaction. It keeps the UDP clients that an earlier version has seen.
    package var definition: String {
        let (family, type, own, placeholder): (String, String, String, String) =
            switch way {
            case .ipv4(let address, _): ("ip", "ipv4_addr", address.description, Self.placeholder.description)
            case .ipv6(let address, _): ("ip6", "ipv6_addr", address.description, Self.ipv6Placeholder.description)
            }
        let incoming: String = "iifname \"\(link)\" \(family) daddr \(own) ct direction original"
        let astray: String = "oifname != \"\(link)\""
        let chains: [RuleChain] = [
            // After the container's own marks, which stay, and before its NAT.
            RuleChain(
                name: "arrive", hook: "filter hook prerouting priority -140",
                rules: [
                    "\(incoming) ct mark 0 ct mark set \(Self.mark)",
                    "\(incoming) update @clients { \(family) saddr . udp sport . udp dport }",
                ]),
            // A UDP server may leave the source address to the kernel, which takes the tunnel's. Before conntrack.
            RuleChain(
                name: "source", hook: "filter hook output priority -300",
                rules: ["\(astray) \(family) daddr . udp dport . udp sport @clients \(family) saddr set \(own)"]),
            // The container's own filters and NAT run before this chain or after the next one.
            RuleChain(
                name: "divert", hook: "route hook output priority 300",
                rules: ["\(astray) ct mark \(Self.mark) ct direction reply \(family) daddr set \(placeholder)"]),
            RuleChain(
                name: "restore", hook: "filter hook postrouting priority -500",
                rules: [
                    "\(family) daddr \(placeholder) ct direction reply \(family) daddr set ct original \(family) saddr"
                ]),
        ]
        let table: String = "table \(family) \(Self.name)"
        return """
            \(table)
            flush \(table)
            \(table) {
              set clients {
                type \(type) . inet_service . inet_service
                flags dynamic,timeout; timeout 3m; size \(Self.datagramClientsMax)
              }
            \(chains.map(\.declaration).joined())}

            """
    }
}
