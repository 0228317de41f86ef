import SwarmCore

/// Decides which clients may reach one published port.
///
/// The input rules decide for public clients. For private ones, and on the ports of the web, they decide only if they
/// name the port. A port that is restricted for IPv4 alone is closed for IPv6, until an IPv6 rule admits clients to it.
struct PortJudgement {
    private typealias Restriction = FirewallSummary.Restriction
    private typealias Audience = FirewallMirror.Audience

    /// What one chain does to one family.
    private struct Result {
        let chain: BaseChain
        let isIPv6: Bool
        let naming: BaseChain.Naming
        var refusal = FirewallMirror.Refusal()
        var isUnsure = false
    }

    static let webPorts: [UInt16] = [80, 443]

    private let links: [String]
    private let entrances: HostEntrances
    private var results: [Result] = []
    /// For IPv4 and for IPv6: one for each chain, and last the one that follows from the restrictions of IPv4.
    private(set) var refusals: [FirewallMirror.Refusal] = []
    /// Without their ports.
    private(set) var restrictions: Set<FirewallSummary.Restriction> = []

    /// Ports with the same key get the same judgement.
    static func key(of port: HostPort, _ chains: [BaseChain]) -> [Bool] {
        var key = [webPorts.contains(port.number)]
        for chain in chains {
            for isIPv6 in [false, true] where chain.firewall.filters(ipv6: isIPv6) {
                let packet = chain.packet(to: port, isIPv6: isIPv6, on: nil)
                key += chain.rules.map { $0.mayMatch(packet) }
            }
        }
        return key
    }

    init(of port: HostPort, _ chains: [BaseChain], links: [String], _ entrances: HostEntrances) {
        (self.links, self.entrances) = (links, entrances)
        results = chains.flatMap { chain in
            [false, true].map { Result(chain: chain, isIPv6: $0, naming: chain.naming(of: port, isIPv6: $0)) }
        }
        for (index, result) in results.enumerated() where result.chain.firewall.filters(ipv6: result.isIPv6) {
            let isNamed = results.contains { $0.naming.isNamed && $0.chain.isPaired(with: result.chain) }
            walk(index, port, isNamed: isNamed || result.chain.hook == .forward)
        }
        // The kernel applies the forward chains itself.
        refusals = results.map { $0.chain.hook == .input ? $0.refusal : FirewallMirror.Refusal() }
        report()
        let closure = closeIPv6()
        refusals += [FirewallMirror.Refusal(), closure]
    }

    private mutating func walk(_ index: Int, _ port: HostPort, isNamed: Bool) {
        let (chain, isIPv6) = (results[index].chain, results[index].isIPv6)
        let space = ClientSpace(isIPv6: isIPv6)
        for link in links {
            func refused(isLenient: Bool, isTrusted: Bool) -> ClientRegion {
                let walk = ChainWalk(
                    ClientRegion.Box(), chain.packet(to: port, isIPv6: isIPv6, on: link), through: chain.name,
                    of: chain.firewall, isLenient: isLenient, isTrusted: isTrusted)
                if walk.isUnsure { results[index].isUnsure = true }
                return walk.refused
            }
            // Rules for broadcasts and for forged sources concern no client.
            func relevant(_ region: ClientRegion, to clients: NumberSet) -> ClientRegion {
                region.filter { !$0.source.isDisjoint(clients) && !$0.destination.isDisjoint(space.unicast) }
            }
            let exempt = refused(isLenient: !isNamed, isTrusted: true)
            let other = Self.webPorts.contains(port.number) ? exempt : refused(isLenient: false, isTrusted: false)
            results[index].refusal.regions[.private, default: []].append(relevant(exempt, to: space.unicast))
            results[index].refusal.regions[.public, default: []].append(relevant(other, to: space.clients(.public)))
        }
    }

    private func extent(_ result: Result, _ audience: Audience, link: Int, at address: UInt128) -> Restriction.Extent? {
        guard let region = result.refusal.regions[audience]?[link] else { return nil }
        return ClientSpace(isIPv6: result.isIPv6).extent(of: region.sources(calling: address), among: audience)
    }

    /// Whether at most listed clients get in on that link.
    private func restricts(_ result: Result, _ audience: Audience, link: Int) -> Bool {
        entrances.destinations(at: result.chain.hook, isIPv6: result.isIPv6).contains {
            [.all, .most].contains(extent(result, audience, link: link, at: $0))
        }
    }

    /// Whether that has been reported. IPv6 then needs no report of its own.
    private var isClosedForIPv4: Bool { restrictions.contains { $0.extent == .all || $0.extent == .most } }

    private mutating func report() {
        let inputs = results.filter { $0.chain.hook == .input }
        for result in inputs.filter({ !$0.isIPv6 }) + inputs.filter({ $0.isIPv6 && entrances.hasIPv6 }) {
            let firewall = result.chain.firewall
            if result.isUnsure {
                restrictions.insert(Restriction(firewall: firewall.name, extent: .unsure, remedy: ""))
            }
            guard !result.refusal.isEmpty, !result.isIPv6 || !isClosedForIPv4 else { continue }
            let extents = entrances.list(isIPv6: result.isIPv6).map {
                self.extent(result, .public, link: $0.link, at: $0.address)
            }
            var extent: Restriction.Extent = .few
            if extents.allSatisfy({ $0 == .all || $0 == .most }) {
                extent = result.isIPv6 ? .ipv6 : extents.contains(.most) ? .most : .all
            }
            let command = firewall.commandToOpen([("PORT", "PROTOCOL")], in: result.chain.name)
            let remedy = (result.naming.isDenied ? "remove the rule that denies it, and " : "") + "run `\(command)`"
            restrictions.insert(Restriction(firewall: firewall.name, extent: extent, remedy: remedy))
        }
    }

    private mutating func closeIPv6() -> FirewallMirror.Refusal {
        let (ipv4, ipv6) = (results.filter { !$0.isIPv6 }, results.filter(\.isIPv6))
        let causes = ipv4.filter { cause in !ipv6.contains { $0.naming.isAllowed && $0.chain.hook == cause.chain.hook }
        }
        var (refusal, found): (FirewallMirror.Refusal, Set<Restriction>) = (FirewallMirror.Refusal(), [])
        for audience in Audience.allCases {
            refusal.regions[audience] = links.indices.map { link in
                guard let cause = causes.first(where: { restricts($0, audience, link: link) }),
                    !ipv6.contains(where: { restricts($0, audience, link: link) })
                else { return ClientRegion() }
                let isPublic = audience == .public && entrances.list(isIPv6: true).contains { $0.link == link }
                found.insert(
                    Restriction(
                        firewall: "an IPv4 rule of \(cause.chain.firewall.name)", extent: isPublic ? .ipv6 : .few,
                        remedy: "run `\(Self.commandToOpenIPv6(at: cause.chain.hook))`"))
                return ClientRegion(ClientRegion.Box())
            }
        }
        if entrances.hasIPv6, !isClosedForIPv4 { restrictions.formUnion(found) }
        return refusal
    }

    private static func commandToOpenIPv6(at hook: Firewall.Hook) -> String {
        hook == .input
            ? "ip6tables -I INPUT -p PROTOCOL --dport PORT -j ACCEPT"
            : "ip6tables -I DOCKER-USER -p PROTOCOL -m conntrack --ctorigdstport PORT -j RETURN"
    }
}
