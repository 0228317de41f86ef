package import SwarmCore

/// The rules by which a bridge network's gateway leads to the host, as it does in Docker.
///
/// The network's namespace holds the gateway's address too, and so would not forward it. Packets therefore cross the
/// namespace under a stand-in address, which neither the container nor the host sees.
package struct HostPath: Sendable, Equatable {
    /// Just below the uplinks' addresses.
    private static let standIn: String = "169.254.63.254"
    /// A container, and a UDP port of the host that it has called.
    static let declaration: String =
        "  set udp_calls { type ipv4_addr . inet_service; flags dynamic, timeout; timeout 3m; size 4096; }\n"

    struct Rules {
        /// Before connection tracking.
        var arriving: [String] = []
        var pre: [String] = []
        var post: [String] = []
        /// After NAT.
        var leaving: [String] = []
    }

    private let gateway: IPv4Address
    /// False if the host uses the subnet elsewhere. The gateway then leads to the host's end of the uplink.
    private let isHostAddress: Bool

    package init(gateway: IPv4Address, isHostAddress: Bool) {
        (self.gateway, self.isHostAddress) = (gateway, isHostAddress)
    }

    func rules(on uplink: Uplink) -> Rules {
        let (link, standIn) = ("\"\(Uplink.innerName)\"", Self.standIn)
        var rules: Rules = Rules()
        let target: String = isHostAddress ? standIn : uplink.hostAddress.description
        rules.pre = ["iifname != \(link) ip daddr \(gateway) dnat ip to \(target)"]
        guard isHostAddress else { return rules }
        rules.arriving = [
            "iifname \(link) ip saddr \(gateway) ip saddr set \(standIn)",
            // A UDP server that listens on all addresses replies from that of the link.
            "iifname \(link) ip saddr \(uplink.hostAddress) ip daddr . udp sport @udp_calls ip saddr set \(standIn)",
        ]
        rules.post = ["ip saddr \(standIn) snat ip to \(gateway)"]
        rules.leaving = [
            "ip daddr \(standIn) ct direction original update @udp_calls { ip saddr . udp dport }",
            "ip daddr \(standIn) ip daddr set \(gateway)",
        ]
        return rules
    }
}
