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
    }

    package var uplink: Uplink
    package var translatesEgress: Bool
    /// The source that tasks see for clients that the host has masqueraded. Nil leaves the host's uplink address.
    package var nodeAddress: IPv4Address?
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
            if port.backends != forwarded[start].backends { start = index }
            guard !port.backends.isEmpty else { continue }
            let first: PublishedPort = forwarded[start + (index - start) % Self.poolsPerService]
            ports[port.key] = first.key
            if first.key == port.key {
                pools[port.key] = Pool(backends: port.backends, targetPort: port.targetPort)
            } else {
                pools[first.key]?.targetPort = nil
                (targets[first.key], targets[port.key]) = (first.targetPort, port.targetPort)
            }
        }
    }

    package func replacement() -> String {
        let chains: [RuleChain] = pools.sorted { $0.key < $1.key }.map { Self.chain($0.key, $0.value) }
        let content: String =
            targetMap.declaration + chains.map(\.declaration).joined() + portMap.declaration
            + baseChains.map(\.declaration).joined()
        return RuleText.replace(table: Self.tableName, with: content)
    }

    /// The commands from `old` to this table, as transactions to run in order.
    ///
    /// Unused chains are deleted in the second one: older kernels consider a chain busy in the transaction that
    /// removes its last reference.
    package func transactions(from old: GatewayTable) -> [String] {
        let table: String = Self.tableName
        var first: [String] = targetMap.changes(from: old.targetMap, in: table)
        for (key, pool) in pools.filter({ old.pools[$0.key] != $0.value }).sorted(by: { $0.key < $1.key }) {
            first += ["add chain \(table) \(key.chainName)"] + Self.chain(key, pool).rewrite(in: table)
        }
        first += portMap.changes(from: old.portMap, in: table)
        for (new, former) in zip(baseChains, old.baseChains) where new != former { first += new.rewrite(in: table) }
        let unused: [String] = old.pools.keys.filter { pools[$0] == nil }.sorted().map(\.chainName)
        first += unused.map { "flush chain \(table) \($0)" }
        return RuleText.transactions(first, unused.map { "delete chain \(table) \($0)" })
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

    private static func chain(_ key: PublishedPort.Key, _ pool: Pool) -> RuleChain {
        let slots: [String] = pool.backends.enumerated().map { "\($0.offset) : \($0.element)" }
        let address: String =
            slots.count == 1 ? "\(pool.backends[0])" : "numgen inc mod \(slots.count) map \(RuleText.set(slots))"
        let port: String = pool.targetPort.map { String($0) } ?? "\(RuleText.port) map @targets"
        return RuleChain(name: key.chainName, rules: ["\(RuleText.hasPorts) dnat ip to \(address) : \(port)"])
    }

    private var baseChains: [RuleChain] {
        let (link, address): (String, IPv4Address) = ("\"\(Uplink.innerName)\"", uplink.networkAddress)
        let local: [String] =
            nodeAddress.map { ["ip saddr \(uplink.hostAddress) ct status dnat snat ip to \($0)"] } ?? []
        return [
            RuleChain(
                name: "pre", hook: "nat hook prerouting priority dstnat",
                rules: ["iifname \(link) ip daddr \(address) \(RuleText.port) vmap @ports"]),
            RuleChain(
                name: "post", hook: "nat hook postrouting priority srcnat",
                rules: local + (translatesEgress ? ["oifname \(link) meta nfproto ipv4 snat ip to \(address)"] : [])),
            // NAT skips invalid packets, which would leave with a task's address.
            RuleChain(
                name: "forward", hook: "filter hook forward priority filter",
                rules: translatesEgress ? ["oifname \(link) ct state invalid drop"] : []),
        ]
    }
}

extension PublishedPort.Key {
    fileprivate var chainName: String { "\(transport.rawValue)_\(port)" }
    /// As the key of a map.
    var element: String { (address.map { "\($0) . " } ?? "") + "\(transport.rawValue) . \(port)" }
}
