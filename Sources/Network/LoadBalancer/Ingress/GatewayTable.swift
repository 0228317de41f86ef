package import SwarmCore

/// The NAT rules at a network's uplink, inside the network's namespace.
///
/// The host forwards a published port to the uplink's address. This table balances it across the tasks and keeps the
/// client's address. Egress leaves with the uplink's address.
package struct GatewayTable: Sendable, Equatable {
    /// Older versions of nftables reserve many plain words, such as `gateway`, `out` and `zone`.
    package static let tableName: String = "inet swarm_gateway"
    /// Ports with the same tasks share this many round-robin counters, so a range of ports needs few rules.
    static let poolsPerService: Int = 8

    /// Ports that share one rule.
    package struct Pool: Sendable, Equatable {
        package var backends: [IPv4Address]
        /// Nil if several ports use the pool. Their target ports are in `targets`.
        package var targetPort: UInt16?
        package var policy: BalancingPolicy
        package var isDualStack: Bool
        /// The backends in the kernel's order.
        var slots: [IPv4Address]
        /// See ``PublishedPort/otherTargets``.
        var otherTargets: [IPv4Address: UInt16] = [:]

        /// Canaries included.
        package var allBackends: [IPv4Address] { backends + (policy.canary?.backends ?? []) }
    }

    package var uplink: Uplink
    package var translatesEgress: Bool
    /// The source that tasks see for clients that the host has masqueraded. Nil leaves the host's uplink address.
    package var nodeAddress: IPv4Address?
    /// Nil unless the network is dual-stack.
    package var ipv6: IPv6Mapping?
    /// The forward rules of ``IngressFilter``; empty on other networks.
    package var ingressRules: [String] = []
    package var metadata = MetadataFilter()
    /// Set for the whole life of a bridge network, and nil for an overlay.
    package var hostPath: HostPath?
    /// By the port on the uplink's address: the key of its pool.
    package private(set) var ports: [PublishedPort.Key: PublishedPort.Key] = [:]
    /// By the first port that uses the pool.
    package private(set) var pools: [PublishedPort.Key: Pool] = [:]
    private var targets: [PublishedPort.Key: UInt16] = [:]

    /// `forwarded` has the ports with their numbers on the uplink's address, and those of one service next to each
    /// other. A port without tasks gets no rule, so the namespace refuses its connections at once.
    package init(
        uplink: Uplink, translatesEgress: Bool, nodeAddress: IPv4Address? = nil, forwarded: [PublishedPort] = []
    ) {
        (self.uplink, self.translatesEgress, self.nodeAddress) = (uplink, translatesEgress, nodeAddress)
        var start: Int = 0
        for (index, port) in forwarded.enumerated() {
            let former: PublishedPort = forwarded[start]
            if port.backends != former.backends || port.policy != former.policy
                || port.otherTargets != former.otherTargets
            {
                start = index
            }
            guard !port.backends.isEmpty || port.policy.canary?.backends.isEmpty == false else { continue }
            // A hash has no counter to share.
            let count: Int = port.policy.hashesSource ? 1 : Self.poolsPerService
            let first: PublishedPort = forwarded[start + (index - start) % count]
            ports[port.key] = first.key
            if first.key == port.key {
                pools[port.key] = Pool(
                    backends: port.backends, targetPort: port.targetPort, policy: port.policy.behindHost,
                    isDualStack: port.isDualStack, slots: port.backends, otherTargets: port.otherTargets)
            } else {
                pools[first.key]?.targetPort = nil
                (targets[first.key], targets[port.key]) = (first.targetPort, port.targetPort)
            }
        }
    }

    /// Leaves the tasks in the slots that they have in `old`, so that the change from it is small.
    package mutating func keepSlots(of old: GatewayTable) {
        for (key, pool) in pools {
            guard let former = old.pools[key] else { continue }
            pools[key]?.slots =
                pool.backends == former.backends
                ? former.slots : SlotOrder.rearrange(former.slots, from: former.backends, to: pool.backends)
        }
    }

    package var hasCanary: Bool { pools.values.contains { $0.policy.canary != nil } }

    package func replacement() -> WholeTable {
        let content: String =
            targetMap.declaration + objects(of: Array(pools.keys)).declaration + portMap.declaration
            + (hostPath == nil ? "" : HostPath.declaration) + MetadataFilter.declaration
            + baseChains.map(\.declaration).joined()
        return WholeTable(name: Self.tableName, content: content)
    }

    /// The commands from `old` to this table, as transactions to run in order.
    package func transactions(from old: GatewayTable) -> [String] {
        let table: String = Self.tableName
        let changed: [PublishedPort.Key] = Array(Set(pools.keys).union(old.pools.keys)).filter {
            ipv6 != old.ipv6 || pools[$0] != old.pools[$0]
        }
        let chains = objects(of: changed).changes(from: old.objects(of: changed), in: table)
        var first: [String] = targetMap.changes(from: old.targetMap, in: table) + chains.updates
        first += portMap.changes(from: old.portMap, in: table)
        var frame: GatewayTable = old
        (frame.ports, frame.pools, frame.targets) = (ports, pools, targets)
        if frame != self {
            for (new, former) in zip(baseChains, old.baseChains) where new != former { first += new.rewrite(in: table) }
        }
        return RuleText.transactions(first, chains.deletions)
    }

    private func objects(of keys: [PublishedPort.Key]) -> RuleObjects {
        var objects: RuleObjects = RuleObjects()
        for key in keys.sorted() {
            guard let pool = pools[key] else { continue }
            let rules: PolicyRules = PolicyRules(
                name: key.chainName, backends: pool.slots, policy: pool.policy, ipv6: pool.isDualStack ? ipv6 : nil,
                port: pool.targetPort.map { String($0) } ?? "\(RuleText.port) map @targets",
                otherPorts: pool.otherTargets)
            objects += rules.objects
        }
        return objects
    }

    private var portMap: RuleMap<PublishedPort.Key, PublishedPort.Key> {
        RuleMap(
            name: "ports", type: "inet_proto . inet_service : verdict", elements: ports, key: { $0.element },
            value: { "goto \($0.chainName)" })
    }

    private var targetMap: RuleMap<PublishedPort.Key, UInt16> {
        RuleMap(
            name: "targets", type: "inet_proto . inet_service : inet_service", elements: targets, key: { $0.element },
            value: { String($0) })
    }

    private var baseChains: [RuleChain] {
        let link: String = "\"\(Uplink.innerName)\""
        var families: [(family: RuleFamily, own: String, host: String, node: String?)] = [
            (.ip, "\(uplink.networkAddress)", "\(uplink.hostAddress)", nodeAddress?.description)
        ]
        if let ipv6 {
            let node: String? = nodeAddress.map { ipv6.address(for: $0).description }
            families.append((.ip6, "\(uplink.networkAddress6)", "\(uplink.hostAddress6)", node))
        }
        let path: HostPath.Rules? = hostPath?.rules(on: uplink)
        var (pre, post): ([String], [String]) = (path?.pre ?? [], [RuleText.markRemoval] + (path?.post ?? []))
        for (family, own, host, node) in families {
            pre.append("iifname \(link) \(family) daddr \(own) \(RuleText.port) vmap @ports")
            // First, because a port may lead to an endpoint outside the swarm.
            if translatesEgress { post.append("oifname \(link) \(family.condition) snat \(family) to \(own)") }
            if let node { post.append("\(family) saddr \(host) ct status dnat snat \(family) to \(node)") }
        }
        let chains: [RuleChain] = [
            metadata.chain,
            RuleChain(name: "pre", hook: "nat hook prerouting priority dstnat", rules: pre),
            RuleChain(name: "post", hook: "nat hook postrouting priority srcnat", rules: post),
            // NAT skips invalid packets, which would leave with a task's address.
            RuleChain(
                name: "forward", hook: "filter hook forward priority filter",
                rules: MetadataFilter.forwardRules + [RuleText.establishedShortcut]
                    + (translatesEgress ? ["ct state invalid oifname \(link) drop"] : [])
                    + RuleText.segmentClamps(on: link) + ingressRules),
        ]
        guard let path else { return chains }
        return chains + [
            RuleChain(name: "from_host", hook: "filter hook prerouting priority raw", rules: path.arriving),
            RuleChain(name: "to_host", hook: "filter hook postrouting priority srcnat + 1", rules: path.leaving),
        ]
    }
}

extension PublishedPort.Key {
    fileprivate var chainName: String { "\(transport.rawValue)_\(port)" }
    /// As the key of a map.
    package var element: String { (address.map { "\($0) . " } ?? "") + "\(transport.rawValue) . \(port)" }
}
