import SwarmCore

/// Finds the rules that block all link-local addresses. They guard a cloud's metadata, and hit swarmd's links too.
struct LinkLocalBlocks {
    private(set) var aliases: [LinkAlias] = []
    /// The blocks that get no alias, because it would not help, or switch off a rule that was written for swarmd.
    private(set) var findings: [Finding] = []

    init(_ firewalls: [Firewall]) {
        var (places, walks): ([LinkAlias], [LinkAlias: [Walk]]) = ([], [:])
        for firewall in firewalls {
            for (name, chain) in firewall.chains.sorted(by: { $0.key < $1.key }) {
                guard let hook = chain.hook else { continue }
                for address in [LinkAlias.Address.source, .destination] {
                    let place = LinkAlias(hook: hook, priority: chain.priority, address: address)
                    if walks[place] == nil { places.append(place) }
                    walks[place, default: []].append(Walk(from: name, of: firewall, at: place))
                }
            }
        }
        for place in places {
            guard let all = walks[place], let walk = all.first(where: \.isBlocked) else { continue }
            if place.isPossible, !all.contains(where: { $0.knowsLinks || $0.isAliasBlocked }) {
                aliases.append(place)
            } else if !findings.contains(walk.finding) {
                findings.append(walk.finding)
            }
        }
    }

    /// Follows a packet with one of the links' addresses through one base chain.
    private struct Walk {
        /// What the rules on the way to a chain have required of the packet.
        private struct Path: Hashable {
            var chain: String
            var isLinkLocal = false
            /// Only some clients, ports or destinations are meant.
            var isNarrow = false
        }

        private static let own = NumberSet(.v4(LinkAlias.realSubnet))
        private static let linkLocal = NumberSet(from: 0xA9FE_0000, through: 0xA9FE_FFFF)
        private static let neighbours = NumberSet([0xA9FD_FFFF..<0xA9FE_0000, 0xA9FF_0000..<0xA9FF_0001])
        /// This is the first container of Docker's default bridge.
        private static let container: UInt128 = 0xAC11_0002

        private let (firewall, base, place): (Firewall, String, LinkAlias)
        private var seen: Set<Path> = []
        private(set) var isBlocked = false
        /// A rule treats link-local addresses as those of containers.
        private(set) var knowsLinks = false
        private(set) var isAliasBlocked = false

        init(from base: String, of firewall: Firewall, at place: LinkAlias) {
            (self.firewall, self.base, self.place) = (firewall, base, place)
            visit(Path(chain: base))
        }

        var finding: Finding {
            .note(
                .firewall,
                "chain \(base) of \(firewall.name) leads to a rule that blocks all of 169.254.0.0/16, which can break "
                    + "published ports and containers' connections",
                remedy: "limit that rule to 169.254.0.0/18 and 169.254.128.0/17, because swarmd's links use "
                    + "\(LinkAlias.realSubnet)")
        }

        private var field: Firewall.Field { place.address == .source ? .source : .destination }

        private mutating func visit(_ path: Path) {
            guard seen.insert(path).inserted else { return }
            for rule in firewall.chains[path.chain]?.rules ?? [] {
                let results = rule.matches.map(result)
                if dropsAlias(rule) { isAliasBlocked = true }
                guard !results.contains(false) else { continue }
                var next = path
                for case .numbers(field, let set) in rule.matches where set.isDisjoint(Self.neighbours) {
                    if set.isSuperset(of: Self.linkLocal) { next.isLinkLocal = true } else { knowsLinks = true }
                }
                next.isNarrow = path.isNarrow || place.hook != .output && rule.matches.contains(where: narrows)
                switch rule.verdict {
                case .drop where next.isLinkLocal:
                    if next.isNarrow { knowsLinks = true } else { isBlocked = true }
                case .jump(let target), .goto(let target):
                    next.chain = target
                    visit(next)
                case .accept where isForLinks(rule, next), .return where isForLinks(rule, next): knowsLinks = true
                case .accept, .return, .drop: if !results.contains(nil) { return }
                }
            }
        }

        /// Only containers send link-local packets that a host should admit or forward.
        private func isForLinks(_ rule: Firewall.Rule, _ path: Path) -> Bool {
            if field == .source { return path.isLinkLocal }
            return place.hook == .forward
                && rule.matches.contains {
                    guard case .numbers(.source, let set) = $0 else { return false }
                    return set.isSuperset(of: Self.own) && set.isDisjoint(Self.neighbours)
                }
        }

        /// A list of all reserved ranges has that of the alias too.
        private func dropsAlias(_ rule: Firewall.Rule) -> Bool {
            let others = rule.matches.filter {
                guard case .numbers(field, let set) = $0 else { return true }
                return set.isDisjoint(NumberSet(.v4(LinkAlias.subnet)))
            }
            return rule.verdict == .drop && others.count < rule.matches.count && !others.map(result).contains(false)
        }

        /// Nil if only some of the packets match.
        private func result(of match: Firewall.Match) -> Bool? {
            switch match {
            case .numbers(field, let set): set.isDisjoint(Self.own) ? false : set.isSuperset(of: Self.own) ? true : nil
            case .input(let patterns) where place.isArriving, .output(let patterns) where !place.isArriving:
                patterns.contains { Firewall.Match.isInterface(NetworkChecks.linkPrefix + "u0", $0) }
            case .family(let isIPv6): !isIPv6
            case .constant(let value): value
            case .not(let inner): result(of: inner).map { !$0 }
            default: nil
            }
        }

        /// A guard of the metadata may name the containers that it applies to, and the web's ports.
        private func narrows(_ match: Firewall.Match) -> Bool {
            switch match {
            case .numbers(field, _), .not(.numbers(field, _)): false
            case .numbers(.source, let set): !set.contains(Self.container)
            case .port(let ranges):
                field == .source
                    || !ranges.allSatisfy { $0.count == 1 && PortJudgement.webPorts.contains($0.lowerBound) }
            case .input(let patterns):
                field == .source
                    || !patterns.allSatisfy { name in
                        ["docker", "br-", NetworkChecks.linkPrefix].contains { name.hasPrefix($0) }
                    }
            case .numbers, .originalDestination, .output, .not(.numbers), .not(.port), .not(.originalDestination): true
            default: false
            }
        }
    }
}
