import SwarmCore

/// An input or forward chain of the host, with the chains that it leads to.
struct BaseChain {
    /// How the chain's rules name a port.
    struct Naming {
        var isAllowed = false
        var isDenied = false

        var isNamed: Bool { isAllowed || isDenied }
    }

    let firewall: Firewall
    let name: String
    let hook: Firewall.Hook
    /// All that a packet can meet.
    let rules: [Firewall.Rule]

    /// Nil for other chains, and for those that drop nothing and name no port.
    init?(_ name: String, of firewall: Firewall) {
        guard let base = firewall.chains[name], let hook = base.hook, hook == .input || hook == .forward else {
            return nil
        }
        var (pending, seen, rules): ([String], Set<String>, [Firewall.Rule]) = ([name], [name], [])
        while let next = pending.popLast() {
            for rule in firewall.chains[next]?.rules ?? [] {
                rules.append(rule)
                if let target = rule.verdict.target, seen.insert(target).inserted { pending.append(target) }
            }
        }
        guard base.dropsByDefault && hook == .input || rules.contains(where: { $0.verdict == .drop || $0.namesPort })
        else { return nil }
        (self.firewall, self.name, self.hook, self.rules) = (firewall, name, hook, rules)
    }

    /// The conditions of all rules, without their negations.
    var conditions: [Firewall.Match] {
        rules.flatMap(\.matches).map { if case .not(let match) = $0 { match } else { $0 } }
    }

    /// Whether the other chain is this one, or its counterpart for the other address family.
    func isPaired(with other: BaseChain) -> Bool {
        switch (firewall.tool, other.firewall.tool) {
        case (.iptables, .iptables): name == other.name
        case (.nftables(_, let table), .nftables(_, let otherTable)): table == otherTable && hook == other.hook
        default: false
        }
    }

    /// The first packet of a client as this chain would see it. `link` is nil for any interface.
    func packet(to port: HostPort, isIPv6: Bool, on link: String?) -> Packet {
        var packet = Packet(port: port, input: link)
        (packet.isIPv6, packet.destinationType) = (isIPv6, hook == .input ? "local" : "unicast")
        if hook == .forward { (packet.output, packet.isTranslated) = (NetworkChecks.linkPrefix + "u0", true) }
        return packet
    }

    /// A jump for the port that leads only to drops, as those of fail2ban do, does not count.
    func naming(of port: HostPort, isIPv6: Bool) -> Naming {
        guard firewall.filters(ipv6: isIPv6) else { return Naming() }
        let (packet, unicast) = (packet(to: port, isIPv6: isIPv6, on: nil), ClientSpace(isIPv6: isIPv6).unicast)
        var (naming, seen): (Naming, [Bool: Set<String>]) = (Naming(), [:])
        func visit(_ chain: String, isNamed: Bool) {
            guard seen[isNamed, default: []].insert(chain).inserted else { return }
            for rule in firewall.chains[chain]?.rules ?? [] where rule.mayMatch(packet) {
                let isSpecial = rule.matches.contains {
                    switch $0 {
                    case .numbers(.destination, let set): set.isDisjoint(unicast)
                    // Stateless firewalls admit DNS replies to all high ports.
                    case .numbers(.sourcePort, _): true
                    default: false
                    }
                }
                guard !isSpecial else { continue }
                let isLimited = rule.matches.contains { if case .rate = $0 { true } else { false } }
                switch rule.verdict {
                case .accept: if isNamed || rule.namesPort { naming.isAllowed = true }
                case .return: if hook == .forward, rule.namesPort { naming.isAllowed = true }
                case .drop: if rule.namesPort, !isLimited { naming.isDenied = true }
                case .jump(let target), .goto(let target): visit(target, isNamed: isNamed || rule.namesPort)
                }
            }
        }
        visit(name, isNamed: false)
        return naming
    }
}
