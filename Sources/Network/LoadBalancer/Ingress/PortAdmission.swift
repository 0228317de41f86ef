import SwarmCore

/// The host's rules that decide who may open a connection to a published port: `publish.address`, `publish.from` and
/// `lb.rate-limit`. They run before any address is translated, for IPv4 and IPv6.
package struct PortAdmission: Sendable, Equatable {
    private struct Limits: Sendable, Equatable {
        var addresses: [IPSubnet]
        var clients: [IPSubnet]
        var rate: ConnectionRate?
    }

    /// By the name of the service's chain.
    private var services: [String: Limits] = [:]
    private var ports: [PublishedPort.Key: String] = [:]

    package init(_ published: [PublishedPort] = []) {
        for port in published {
            let policy: BalancingPolicy = port.policy
            guard policy.rateLimit != nil || !policy.addresses.isEmpty || !policy.clients.isEmpty else { continue }
            let name: String = "admit_" + RuleText.identifier(policy.serviceID)
            services[name] = Limits(addresses: policy.addresses, clients: policy.clients, rate: policy.rateLimit)
            ports[port.key.onAllAddresses] = name
        }
    }

    package var declaration: String {
        Self.refusal.declaration + objects.declaration + map.declaration + baseChains.map(\.declarationIfUsed).joined()
    }

    package func changes(from old: PortAdmission, in table: String) -> (updates: [String], deletions: [String]) {
        guard self != old else { return ([], []) }
        var (updates, deletions) = objects.changes(from: old.objects, in: table)
        updates += map.changes(from: old.map, in: table)
        for (new, former) in zip(baseChains, old.baseChains) { updates += new.changesIfUsed(from: former, in: table) }
        return (updates, deletions)
    }

    /// A client that is not admitted finds the port closed.
    private static let refusal: RuleChain = RuleChain(
        name: "refuse", rules: ["meta l4proto tcp reject with tcp reset", "reject"])

    private var map: RuleMap<PublishedPort.Key, String> {
        RuleMap(
            name: "admission", type: "inet_proto . inet_service : verdict", elements: ports, key: { $0.element },
            value: { "goto \($0)" })
    }

    /// NAT chains see only a connection's first packet. These come before those that translate.
    private var baseChains: [RuleChain] {
        let rules: [String] = ports.isEmpty ? [] : ["fib daddr type local \(RuleText.port) vmap @admission"]
        return ["prerouting", "output"].map {
            RuleChain(name: "check_\($0)", hook: "nat hook \($0) priority -105", rules: rules)
        }
    }

    private var objects: RuleObjects {
        var objects: RuleObjects = RuleObjects()
        for (name, limits) in services.sorted(by: { $0.key < $1.key }) {
            var rules: [String] = Self.rules(for: limits.addresses) + Self.rules("saddr", in: limits.clients)
            if let rate = limits.rate {
                let limit: RateLimitRules = RateLimitRules(name: name, rate: rate, families: RuleFamily.allCases)
                objects.stateful += limit.sets
                rules += limit.rules(verdict: "goto refuse")
            }
            objects.chains.append(RuleChain(name: name, rules: rules))
        }
        return objects
    }

    /// A connection to an address on which the port is not reserved is another program's.
    private static func rules(for addresses: [IPSubnet]) -> [String] {
        guard let limit = AddressLimit(addresses) else { return rules("daddr", in: addresses) }
        let verdicts: [String] = ["accept", limit.ipv6 == nil ? "goto refuse" : "accept"]
        return zip(conditions("daddr", outside: addresses), verdicts).map { "\($0) \($1)" }
    }

    /// A family of which the list has no subnet is refused altogether.
    private static func rules(_ field: String, in subnets: [IPSubnet]) -> [String] {
        subnets.isEmpty ? [] : conditions(field, outside: subnets).map { $0 + " goto refuse" }
    }

    /// For IPv4 and for IPv6.
    private static func conditions(_ field: String, outside subnets: [IPSubnet]) -> [String] {
        let ipv4: [IPv4Subnet] = subnets.compactMap { if case .v4(let subnet) = $0 { subnet } else { nil } }
        let ipv6: [IPv6Subnet] = subnets.compactMap { if case .v6(let subnet) = $0 { subnet } else { nil } }
        return [
            ipv4.isEmpty ? RuleFamily.ip.condition : "ip \(field) != \(RuleText.intervals(ipv4))",
            ipv6.isEmpty ? RuleFamily.ip6.condition : "ip6 \(field) != \(RuleText.intervals(ipv6))",
        ]
    }
}
