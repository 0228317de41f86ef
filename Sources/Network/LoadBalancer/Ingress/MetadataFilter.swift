package import SwarmCore

/// The rules that refuse connections from a network to a cloud's metadata service, unless their container has a grant.
package struct MetadataFilter: Sendable, Equatable {
    private static let pinTableName = "bridge swarm_metadata"
    /// The destination that marks a frame with a forged source. The bridge has delivered the frame by then.
    private static let forgeryMark = "02:00:00:00:00:00"

    static let declaration = [
        ("metadata4", "ipv4_addr", MetadataService.ipv4Addresses),
        ("metadata6", "ipv6_addr", MetadataService.ipv6Addresses),
    ].map { "  set \($0.0) { type \($0.1); elements = \(RuleText.set($0.2)); }\n" }.joined()

    /// For the start of the forward chain, so that a withdrawn grant ends its connections. Replies pass, because the
    /// load balancers of Azure and Google send their health probes from these addresses.
    static let forwardRules = ["ip daddr @metadata4", "ip6 daddr @metadata6"].map {
        "oifname \"\(Uplink.innerName)\" \($0) ct direction original jump to_metadata"
    }

    /// The containers of this node that have a grant.
    private let granted: [MACAddress]

    package init(granted: [MACAddress] = []) { self.granted = Set(granted).sorted() }

    /// Some clouds serve DNS and the time at the same address.
    var chain: RuleChain {
        let isGenuine = "ether daddr != \(Self.forgeryMark)"
        let grants = granted.isEmpty ? [] : ["ether saddr \(RuleText.set(granted)) \(isGenuine) return"]
        return RuleChain(
            name: "to_metadata",
            rules: grants + [
                "udp dport { 53, 123 } return", "tcp dport 53 return", "meta l4proto tcp reject with tcp reset",
                "reject with icmpx type admin-prohibited",
            ])
    }

    /// The transaction that reserves each granted hardware address for its link. A raw socket could forge it otherwise.
    ///
    /// Release 0.5 leaves this table in place after a downgrade, and gives the addresses to new links. So the table
    /// only marks frames, and ``chain`` refuses them. The balancer and the allow lists use the packet's own mark.
    package static func pinning(_ links: [String: MACAddress]) -> String {
        guard !links.isEmpty else { return WholeTable.removal(of: pinTableName) }
        let pairs = RuleText.set(links.map { "\"\($0.key)\" . \($0.value)" }.sorted())
        let isForged = "ether saddr \(RuleText.set(Set(links.values).sorted())) iifname . ether saddr != \(pairs)"
        let rule = "\(isForged) ether daddr set \(forgeryMark)"
        let chain = RuleChain(name: "to_gateway", hook: "filter hook input priority -200", rules: [rule])
        return WholeTable(name: pinTableName, content: chain.declaration).creation
    }
}
