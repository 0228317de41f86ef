import SwarmCore

/// The addresses that clients of one family can have.
struct ClientSpace {
    private static let ipv4 = ClientSpace(
        isIPv6: false, unicast: ["1.0.0.0-126.255.255.255", "128.0.0.0-223.255.255.255"])
    private static let ipv6 = ClientSpace(isIPv6: true, unicast: ["2000::/3", "fc00::/7"])

    /// Without loopback, multicast and IPv6 link-local addresses.
    let unicast: NumberSet
    private let privateAddresses: NumberSet

    init(isIPv6: Bool) { self = isIPv6 ? Self.ipv6 : Self.ipv4 }

    private init(isIPv6: Bool, unicast: [String]) {
        self.unicast = NumberSet(joining: unicast.compactMap { NumberSet(addresses: $0) })
        privateAddresses = NumberSet(
            joining: EgressRule.privateSubnets.filter { $0.isIPv6 == isIPv6 }.map { NumberSet($0) })
    }

    func clients(_ audience: FirewallMirror.Audience) -> NumberSet {
        audience == .public ? unicast.subtracting(privateAddresses) : unicast.intersection(privateAddresses)
    }

    /// How much of an audience is refused. More than half of it tells a list of admitted clients from a block list.
    func extent(of refused: NumberSet, among audience: FirewallMirror.Audience) -> FirewallSummary.Restriction.Extent? {
        let clients = clients(audience)
        let size = refused.intersection(clients).size
        return size == 0 ? nil : size == clients.size ? .all : size > clients.size / 2 ? .most : .few
    }
}
