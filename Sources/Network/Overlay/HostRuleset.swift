package import LoadBalancer
package import SwarmCore

/// The content of the host's table: published ports, egress, and isolation between networks.
package struct HostRuleset: Sendable, Equatable {
    package static let tableName = "inet swarmd"

    /// The address and port on an uplink that a published port is forwarded to.
    package struct Target: Sendable, Hashable {
        package var address: IPv4Address
        package var port: UInt16

        package init(address: IPv4Address, port: UInt16) { (self.address, self.port) = (address, port) }
    }

    /// Where a service's port is open, if not on all addresses.
    package struct Limit: Sendable, Equatable {
        package var ipv4: [IPv4Subnet]
        /// What reserves the port in place of its own key.
        package var sockets: [PublishedPort.Key]
    }

    /// The addresses that networks have on their uplinks.
    package var uplinks: [IPv4Address] = []
    /// The subnets that the host routes into uplinks.
    package var routedSubnets: [IPv4Subnet] = []
    /// The subnets of all networks on this node.
    package var subnets: [IPv4Subnet] = []
    /// Also those that are open for IPv6 only, which get their rules in ``IPv6HostRuleset``.
    package var ports: [PublishedPort.Key: Target] = [:]
    package var limits: [PublishedPort.Key: Limit] = [:]
    package var admission: PortAdmission = PortAdmission()
    package var tunnel: DesiredTunnel?
    /// Whether VXLAN packets pass connection tracking, where each inner connection takes two entries.
    package var tracksTunnel: Bool = true
    /// Whether a link of the host has the tunnel's address. Behind NAT none has.
    package var hasTunnelAddress: Bool = false
    /// The links that forward packets only because swarmd needs it. They forward to uplinks and nowhere else.
    package var restrictedLinks: [ObservedHost.Link] = []
    /// Containers on these are reachable only through their published ports.
    package var dockerBridges: [String] = []

    package init() {}

    package func sockets(of port: PublishedPort.Key) -> [PublishedPort.Key] { limits[port]?.sockets ?? [port] }

    /// - Parameter prefix: the name prefix of every uplink.
    package func replacement(prefix: String) -> WholeTable {
        let peers: [String] = (tunnel?.peers ?? []).sorted().map(\.description)
        let elements: String = peers.isEmpty ? "" : "    elements = { \(peers.joined(separator: ",\n      ")) }\n"
        let members: String =
            "  set members {\n    type ipv4_addr; \(RuleText.size(forNodes: peers.count))\n\(elements)  }\n"
        let content: String =
            members + maps.map(\.declaration).joined() + chains(prefix).map(\.declaration).joined()
            + tunnelChains.map(\.declarationIfUsed).joined() + admission.declaration
        return WholeTable(name: Self.tableName, content: content)
    }

    /// The commands from `old` to this content, as transactions to run in order.
    package func transactions(from old: HostRuleset, prefix: String) -> [String] {
        let name: String = Self.tableName
        var (commands, deletions) = admission.changes(from: old.admission, in: name)
        if ports != old.ports || limits != old.limits {
            commands += zip(maps, old.maps).flatMap { $0.changes(from: $1, in: name) }
        }
        for (new, former) in zip(chains(prefix), old.chains(prefix)) where new != former {
            commands += new.rewrite(in: name)
        }
        commands += zip(tunnelChains, old.tunnelChains).flatMap { $0.changesIfUsed(from: $1, in: name) }
        let (was, now) = (old.tunnel?.peers ?? [], tunnel?.peers ?? [])
        commands += now.subtracting(was).sorted().map { "add element \(name) members { \($0) }" }
        commands += was.subtracting(now).sorted().map { "delete element \(name) members { \($0) }" }
        return RuleText.transactions(commands, deletions)
    }

    /// A port on all addresses keeps its number on the uplink. Addresses and ports are in separate maps, because old
    /// versions of nftables mishandle concatenated values.
    private var maps: [RuleMap<PublishedPort.Key, String>] {
        let bound: [PublishedPort.Key: Target] = ports.filter { $0.key.address != nil }
        let open: [PublishedPort.Key: Target] = ports.filter { !$0.key.isBound && limits[$0.key] == nil }
        let key: String = "inet_proto . inet_service"
        return [
            ("ports", "\(key) : ipv4_addr", open.mapValues(\.address.description)),
            ("bound_addresses", "ipv4_addr . \(key) : ipv4_addr", bound.mapValues(\.address.description)),
            ("bound_ports", "ipv4_addr . \(key) : inet_service", bound.mapValues(\.port.description)),
        ].map { RuleMap(name: $0.0, type: $0.1, elements: $0.2, key: { $0.element }, value: { $0 }) }
    }

    /// Always the same chains in the same order.
    private func chains(_ prefix: String) -> [RuleChain] {
        let uplink: String = "\"\(prefix)*\""
        let bound: String = "ip daddr . \(RuleText.port)"
        return [
            RuleChain(
                name: "publish",
                rules: [
                    "\(RuleText.hasPorts) dnat ip to \(bound) map @bound_addresses : \(bound) map @bound_ports",
                    "\(RuleText.hasPorts) dnat ip to \(RuleText.port) map @ports",
                ] + limitedRules),
            RuleChain(name: "from_uplink", rules: guardRules),
            RuleChain(
                name: "guard", hook: "filter hook prerouting priority raw",
                rules: ["iifname \(uplink) goto from_uplink"] + arrivalRules),
            RuleChain(
                name: "pre", hook: "nat hook prerouting priority dstnat",
                rules: ["ip daddr != 127.0.0.0/8 fib daddr type local goto publish"]),
            RuleChain(
                name: "local_out", hook: "nat hook output priority -100",
                rules: ["meta nfproto ipv4 fib daddr type local goto publish"]),
            RuleChain(name: "post", hook: "nat hook postrouting priority srcnat", rules: masqueradeRules(uplink)),
            RuleChain(name: "forward", hook: "filter hook forward priority filter", rules: forwardRules(uplink)),
        ]
    }

    private var tunnelChains: [RuleChain] {
        [
            RuleChain(
                name: "tunnels_out", hook: "filter hook output priority raw", rules: untracked("ip daddr @members")),
            // VXLAN has no authentication, so only members may send to its port. The input hook sees reassembled
            // packets, and none that are meant for other hosts.
            RuleChain(
                name: "tunnels", hook: "filter hook input priority raw",
                rules: tunnel.map { ["udp dport \($0.port) ip saddr != @members \(LinkProbe.isNoProbe) drop"] } ?? []),
        ]
    }

    /// One rule for the ports that have the same addresses, protocol and uplink.
    private var limitedRules: [String] {
        var numbers: [[String]: [UInt16]] = [:]
        for (key, limit) in limits where !limit.ipv4.isEmpty {
            guard let target = ports[key] else { continue }
            let condition: String = "ip daddr \(RuleText.intervals(limit.ipv4)) \(key.transport.rawValue) dport"
            numbers[[condition, "dnat ip to \(target.address)"], default: []].append(key.port)
        }
        return numbers.map { $0.key.joined(separator: " \(RuleText.set($0.value.sorted())) ") }.sorted()
    }

    /// The first rule saves the second one's route lookup.
    private var arrivalRules: [String] {
        let rules: [String] = untracked("ip saddr @members fib daddr type local")
        guard let tunnel, hasTunnelAddress else { return rules }
        return untracked("ip daddr \(tunnel.address) ip saddr @members").map { $0 + " accept" } + rules
    }

    private func untracked(_ condition: String) -> [String] {
        guard let tunnel, !tracksTunnel else { return [] }
        return ["udp dport \(tunnel.port) \(condition) notrack"]
    }

    /// Uplinks carry loopback addresses for the host's own clients, which a container must not abuse. Nor may it take
    /// a member's address, unless it is that member: nodes may run in containers.
    private var guardRules: [String] {
        ["ip daddr 127.0.0.0/8 drop", "ip saddr 127.0.0.0/8 drop"]
            + (tunnel.map { ["udp dport \($0.port) fib saddr . iif oif missing drop"] } ?? [])
    }

    /// A client keeps its address unless the task's reply would not come back this way: loopback, this node's own
    /// containers, and addresses that lie in one of its networks.
    private func masqueradeRules(_ uplink: String) -> [String] {
        guard !uplinks.isEmpty else { return [] }
        let own: [IPv4Subnet] = uplinks.map { IPv4Subnet($0, prefixLength: 32) }
        let loopback: IPv4Subnet = IPv4Subnet(IPv4Address(127 << 24), prefixLength: 8)
        return [
            // The host calls its own servers at a bridge's gateway.
            "oifname \"lo\" accept",
            "oifname \(uplink) ct status dnat ip saddr \(RuleText.intervals([loopback] + own + subnets)) masquerade",
            "oifname != \(uplink) ip saddr \(RuleText.intervals(own + routedSubnets)) masquerade",
        ]
    }

    private func forwardRules(_ uplink: String) -> [String] {
        func quoted(_ name: String) -> String { "\"\(name)\"" }
        var rules: [String] = []
        if !uplinks.isEmpty {
            // While an uplink is missing, its traffic would follow the default route.
            rules = ["oifname != \(uplink) ip daddr \(RuleText.set(uplinks)) drop", RuleText.establishedShortcut]
            rules += RuleText.segmentClamps(on: uplink)
        }
        // A container's packets leave with this node's address, which the other members trust on the VXLAN port.
        if let tunnel { rules.append("udp dport \(tunnel.port) ip daddr @members ip saddr != @members drop") }
        rules += ["ct state established,related accept", "ct status dnat accept", "oifname \(uplink) drop"]
        if !dockerBridges.isEmpty {
            rules.append("iifname \(uplink) oifname \(RuleText.set(dockerBridges.map(quoted))) drop")
        }
        // With br_netfilter, frames that only cross a bridge pass this hook too.
        let bridged: [String] = restrictedLinks.filter(\.isBridge).map { "\(quoted($0.name)) . \(quoted($0.name))" }
        if !bridged.isEmpty { rules.append("iifname . oifname \(RuleText.set(bridged)) accept") }
        if !restrictedLinks.isEmpty {
            rules.append("meta nfproto ipv4 iifname \(RuleText.set(restrictedLinks.map { quoted($0.name) })) drop")
        }
        return rules
    }
}
