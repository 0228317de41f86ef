import SwarmCore

/// The first packet of a connection.
struct Packet {
    var port: HostPort
    /// Nil for an unknown sender.
    var source: IPv4Address?
    /// Nil for an unknown interface.
    var input: String?
    var output: String? = ""
    /// Its connection tracking state.
    var state = "new"
    /// Whether destination NAT has been applied to it.
    var isTranslated = false
    var isIPv6 = false
    /// The route type of its destination, such as `local`. Nil if that is unknown.
    var destinationType: String?
}

/// One table of iptables or nftables, reduced to what decides about new connections.
package struct Firewall: Sendable {
    enum Tool: Sendable, Equatable {
        case iptables(command: String)
        case nftables(family: String, table: String)
    }
    package enum Hook: String, Sendable { case prerouting, input, forward, output, postrouting }
    enum Verdict: Sendable, Equatable {
        case accept, drop, `return`
        case jump(String)
        case goto(String)

        var target: String? {
            switch self {
            case .jump(let name), .goto(let name): name
            case .accept, .drop, .return: nil
            }
        }
    }
    enum Field: Sendable, CaseIterable { case source, destination, sourcePort }
    enum Match: Sendable {
        case transport(Set<String>)
        case port([ClosedRange<UInt16>])
        /// Addresses are those of the family that the table or another condition of the rule requires.
        case numbers(Field, NumberSet)
        /// The destination before NAT. For a translated packet, it is taken to be the address that the client called.
        case originalDestination(NumberSet)
        case family(isIPv6: Bool)
        case destinationType(Set<String>)
        /// Names of interfaces, in which a final `*` stands for any suffix.
        case input([String])
        case output([String])
        /// Connection tracking states and statuses, in lower case.
        case state(Set<String>)
        case constant(Bool)
        /// A limit on the rate or the number of connections.
        case rate
        /// A condition that is not evaluated, such as a packet's mark.
        case unknown
        indirect case not(Match)

        static func sourcePort(_ ranges: [ClosedRange<UInt16>]) -> Match {
            .numbers(.sourcePort, NumberSet(ranges.map { UInt128($0.lowerBound)..<UInt128($0.upperBound) + 1 }))
        }

        /// Nil if the packet may or may not match.
        func matches(_ packet: Packet) -> Bool? {
            switch self {
            case .transport(let names): names.contains(packet.port.transport)
            case .port(let ranges): ranges.contains { $0.contains(packet.port.number) }
            case .numbers(.source, let set): packet.source.map { set.contains(UInt128($0.value)) }
            case .originalDestination: packet.isTranslated ? true : nil
            case .family(let isIPv6): packet.isIPv6 == isIPv6
            case .destinationType(let types): packet.destinationType.map(types.contains)
            case .input(let patterns): packet.input.map { name in patterns.contains { Self.isInterface(name, $0) } }
            case .output(let patterns): packet.output.map { name in patterns.contains { Self.isInterface(name, $0) } }
            case .state(let states): states.contains(packet.state) || packet.isTranslated && states.contains("dnat")
            case .constant(let value): value
            case .numbers, .rate, .unknown: nil
            case .not(let match): match.matches(packet).map { !$0 }
            }
        }

        static func isInterface(_ name: String, _ pattern: String) -> Bool {
            pattern.hasSuffix("*") ? name.hasPrefix(pattern.dropLast()) : name == pattern
        }
    }
    struct Rule: Sendable {
        var matches: [Match]
        var verdict: Verdict

        func mayMatch(_ packet: Packet) -> Bool { matches.allSatisfy { $0.matches(packet) != false } }
    }
    struct Chain: Sendable {
        /// Nil for a chain that only other chains jump to.
        var hook: Hook?
        var priority = 0
        var dropsByDefault = false
        var rules: [Rule] = []
    }
    private struct Outcome {
        var mayAccept = false
        var mayReturn = false
    }
    /// The kernel's own limit for nested jumps.
    static let maximumDepth = 16

    var tool: Tool
    var chains: [String: Chain] = [:]
    /// Whether it has sets whose elements change without a notification.
    package var hasVolatileSets = false

    func filters(ipv6: Bool) -> Bool {
        switch tool {
        case .iptables(let command): command.hasPrefix("ip6") == ipv6
        case .nftables(let family, _): family == "inet" || (family == "ip6") == ipv6
        }
    }

    /// Listings give a protocol's number where the host has no name for it.
    static func transport(named name: String) -> String { ["6": "tcp", "17": "udp", "132": "sctp"][name] ?? name }

    /// The table without the base chains that another listing of it already has.
    package func withoutBaseChains(of other: Firewall?) -> Firewall {
        Firewall(
            tool: tool, chains: chains.filter { other?.chains[$0.key]?.hook == nil }, hasVolatileSets: hasVolatileSets)
    }

    /// A base chain that is certain to drop the packet. A rule that cannot be evaluated counts in the packet's favour.
    func chainThatDrops(_ packet: Packet, at hook: Hook) -> String? {
        var outcomes: [String: Outcome] = [:]
        return chains.filter { $0.value.hook == hook }.sorted { $0.key < $1.key }.first { name, chain in
            let outcome = run(name, packet, depth: 0, &outcomes)
            return !outcome.mayAccept && (chain.dropsByDefault || !outcome.mayReturn)
        }?.key
    }

    /// Whether the host's own packets to this port might be dropped because they are not tracked, as they are if only
    /// `ct state new` is accepted. In doubt, they might.
    package func needsTracking(of port: HostPort) -> Bool {
        let tracked = Packet(port: port, input: nil, output: nil)
        let untracked = Packet(port: port, input: nil, output: nil, state: "untracked")
        return chains.contains { name, base in
            guard base.hook == .input || base.hook == .output else { return false }
            var (pending, seen): ([String], Set<String>) = ([name], [name])
            var (mayDrop, differs) = (base.dropsByDefault, false)
            while let next = pending.popLast() {
                for rule in chains[next]?.rules ?? [] where rule.mayMatch(tracked) || rule.mayMatch(untracked) {
                    switch rule.verdict {
                    case .accept, .return: break
                    case .drop: mayDrop = true
                    case .jump(let target), .goto(let target):
                        guard chains[target] != nil else { continue }
                        if seen.insert(target).inserted { pending.append(target) }
                    }
                    if rule.mayMatch(tracked) != rule.mayMatch(untracked) { differs = true }
                }
            }
            return mayDrop && differs
        }
    }

    private func run(_ name: String, _ packet: Packet, depth: Int, _ outcomes: inout [String: Outcome]) -> Outcome {
        if let known = outcomes[name] { return known }
        guard depth <= Self.maximumDepth else { return Outcome(mayAccept: true, mayReturn: true) }
        var outcome = Outcome()
        var mayContinue = true
        for rule in chains[name]?.rules ?? [] where mayContinue {
            let results = rule.matches.map { $0.matches(packet) }
            guard !results.contains(false) else { continue }
            var continuesAfterMatch = false
            switch rule.verdict {
            case .accept: outcome.mayAccept = true
            case .drop: break
            case .return: outcome.mayReturn = true
            case .jump(let target), .goto(let target):
                let inner = run(target, packet, depth: depth + 1, &outcomes)
                if inner.mayAccept { outcome.mayAccept = true }
                guard inner.mayReturn else { break }
                if case .jump = rule.verdict { continuesAfterMatch = true } else { outcome.mayReturn = true }
            }
            mayContinue = continuesAfterMatch || results.contains(nil)
        }
        if mayContinue { outcome.mayReturn = true }
        outcomes[name] = outcome
        return outcome
    }
}

/// The commands that change the table, by the tool that manages it.
extension Firewall {
    private var isUFW: Bool { chains["ufw-user-input"] != nil || chains["ufw6-user-input"] != nil }
    private var isFirewalld: Bool { chains["filter_INPUT_ZONES"] != nil || chains["INPUT_ZONES"] != nil }

    package var name: String {
        if isUFW { return "ufw" }
        if isFirewalld { return "firewalld" }
        switch tool {
        case .iptables(let command): return command
        case .nftables(let family, let table): return "the nftables table \(family) \(table)"
        }
    }

    func commandToOpen(_ ports: [HostPort], in chain: String) -> String {
        commandToOpen(ports.map { (String($0.number), $0.transport) }, in: chain)
    }

    func commandToOpen(_ ports: [(number: String, transport: String)], in chain: String) -> String {
        if isUFW { return ports.map { "ufw allow \($0.number)/\($0.transport)" }.joined(separator: " && ") }
        if isFirewalld {
            let options = ports.map { "--add-port=\($0.number)/\($0.transport)" }.joined(separator: " ")
            return "firewall-cmd --permanent \(options) && firewall-cmd --reload"
        }
        return ports.map { port in
            switch tool {
            case .iptables(let command): "\(command) -I \(chain) -p \(port.transport) --dport \(port.number) -j ACCEPT"
            case .nftables(let family, let table):
                "nft insert rule \(family) \(table) \(chain) \(port.transport) dport \(port.number) accept"
            }
        }.joined(separator: " && ")
    }

    func commandToForward(_ link: String, in chain: String) -> String {
        if isFirewalld { return "firewall-cmd --zone=trusted --change-interface=\(link)" }
        let prefix = NetworkChecks.linkPrefix
        return ["i", "o"].map { side in
            switch tool {
            case .iptables(let command): "\(command) -I \(chain) -\(side) \(prefix)+ -j ACCEPT"
            case .nftables(let family, let table):
                "nft insert rule \(family) \(table) \(chain) \(side)ifname '\"\(prefix)*\"' accept"
            }
        }.joined(separator: " && ")
    }
}
