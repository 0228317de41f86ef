import SwarmCore

/// The rules at the ports of a network's bridge: address pinning and quarantine.
///
/// A port that is not listed neither sends nor receives. That is how a container is quarantined, and it keeps a new
/// port closed until its rules exist.
struct PortFilter: Sendable, Equatable {
    static let tableName = "bridge swarm_ports"
    private static let tunnels: [String] = ["\"vx0\"", "\"vx1\""]

    struct Port: Sendable, Equatable {
        var mac: MACAddress
        var address: IPv4Address
        /// Its task has an allow list.
        var isGuarded: Bool
    }

    let shape: NetworkShape
    /// By the name of the link.
    var ports: [String: Port]

    var content: TableContent {
        var sets = [("set open_ports", "type ifname")]
        if shape.isProtected {
            sets += [("set guarded_ports", "type ifname"), ("set pinned_macs", "type ifname . ether_addr")]
            for family in shape.families {
                sets.append(("set pinned\(family.suffix)", "type ifname . ether_addr . \(family.addressType)"))
                sets.append(("set guarded\(family.suffix)", "type ifname . \(family.addressType)"))
            }
        }
        let all = Self.tunnels.map { RuleElement(set: "open_ports", key: $0) } + elements(of: Array(ports.keys))
        return TableContent(name: Self.tableName, sets: sets, elements: all, chains: chains)
    }

    /// `old` must have the same shape.
    func addChanges(from old: PortFilter, to changes: inout TableChanges) {
        guard ports != old.ports else { return }
        let names = Array(Set(ports.keys).union(old.ports.keys).filter { ports[$0] != old.ports[$0] })
        changes.replace(old.elements(of: names), with: elements(of: names), in: Self.tableName)
        if let adverts, adverts != old.adverts { changes.updates += adverts.rewrite(in: Self.tableName) }
    }

    func elements(of names: [String]) -> [RuleElement] {
        let families = shape.isProtected ? shape.families : []
        return names.sorted().flatMap { name -> [RuleElement] in
            guard let port = ports[name] else { return [] }
            let link = "\"\(name)\""
            var elements = [RuleElement(set: port.isGuarded ? "guarded_ports" : "open_ports", key: link)]
            if shape.isProtected { elements.append(RuleElement(set: "pinned_macs", key: "\(link) . \(port.mac)")) }
            for family in families {
                let address = family.address(port.address)
                elements.append(RuleElement(set: "pinned" + family.suffix, key: "\(link) . \(port.mac) . \(address)"))
                guard port.isGuarded else { continue }
                elements.append(RuleElement(set: "guarded" + family.suffix, key: "\(link) . \(address)"))
            }
            return elements
        }
    }

    private var chains: [PolicyChain] {
        // Frames to these groups skip the prerouting hook, and the bridge would learn their source addresses.
        let groups = PolicyChain(
            name: "link_local", hook: "input priority -200",
            rules: ["ether daddr & ff:ff:ff:ff:ff:f0 == 01:80:c2:00:00:00 drop"])
        let (sent, received) =
            shape.isProtected
            ? (sendingRules, receivingRules) : (["iifname != @open_ports drop"], ["oifname != @open_ports drop"])
        return (adverts.map { [$0] } ?? []) + [
            groups, PolicyChain(name: "from_port", hook: "prerouting priority -200", rules: sent),
            PolicyChain(name: "to_port", hook: "postrouting priority -200", rules: received),
        ]
    }

    /// Every rule names the EtherType, because the IP hooks do not see frames with a VLAN tag.
    private var sendingRules: [String] {
        var rules = [
            "ether type ip iifname . ether saddr . ip saddr @pinned4 accept", "iifname \"vx*\" accept",
            "iifname . ether saddr != @pinned_macs drop",
            "ether type arp iifname . arp saddr ether . arp saddr ip @pinned4 accept",
            // A container on several networks may ask with its address on another one.
            "ether type arp iifname . arp saddr ether @pinned_macs arp saddr ip != \(shape.subnet.canonical) accept",
        ]
        if shape.ipv6 != nil {
            rules += [
                "ether type ip6 icmpv6 type nd-neighbor-advert goto own_adverts",
                "ether type ip6 iifname . ether saddr . ip6 saddr @pinned6 accept",
                "ether type ip6 ip6 saddr fe80::/10 icmpv6 type nd-neighbor-solicit accept",
                "ether type ip6 ip6 saddr fe80::/10 drop",
            ]
        }
        // A foreign source may leave through the gateway, which lets routers and containers on several networks work.
        for family in shape.families {
            let header = family.header
            rules.append(
                "ether type \(header) meta pkttype host \(header) saddr != \(family.subnet) "
                    + "\(header) daddr != \(family.subnet) \(header) daddr != \(family.uplinks) accept")
        }
        return rules + ["drop"]
    }

    /// The allow lists go by destination address. A guarded task therefore gets no broadcasts, and no packets for its
    /// addresses on other networks, which its kernel would accept.
    private var receivingRules: [String] {
        var rules = ["oifname @open_ports accept"]
        rules += shape.families.map {
            "ether type \($0.header) oifname . \($0.header) daddr @guarded\($0.suffix) accept"
        }
        rules += ["oifname != @guarded_ports drop", "ether type arp accept"]
        if shape.ipv6 != nil { rules.append("ether type ip6 \(AddressFilter.neighbourDiscovery) accept") }
        return rules + ["drop"]
    }

    /// A container advertises only its own address. Older versions of nftables cannot look the target up in a set.
    private var adverts: PolicyChain? {
        guard shape.isProtected, let ipv6 = shape.ipv6 else { return nil }
        let rules = ports.sorted { $0.key < $1.key }.map { name, port in
            let address = ipv6.address(for: port.address)
            let target = Hexadecimal.encode(address.bytes)
            return "iifname \"\(name)\" ip6 saddr \(address) @th,64,128 0x\(target) accept"
        }
        return PolicyChain(name: "own_adverts", rules: rules + ["drop"])
    }
}
