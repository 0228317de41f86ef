package import SwarmCore

/// The verdicts of the host's firewall on every port, as they apply to published ports.
///
/// A published port's packets are forwarded, and so never meet the input rules themselves.
package struct FirewallMirror: Sendable, Equatable {
    package enum Audience: Sendable, CaseIterable { case `public`, `private` }

    /// The clients of one port and one family that are refused.
    package struct Refusal: Sendable, Hashable {
        /// Each list has one region for each of ``FirewallMirror/links``.
        package var regions: [Audience: [ClientRegion]] = [:]

        var isEmpty: Bool { regions.values.allSatisfy { $0.allSatisfy(\.isEmpty) } }
    }

    /// The refusals of one input chain for one family. A client must pass all stages.
    package struct Stage: Sendable, Equatable {
        package let isIPv6: Bool
        package internal(set) var ports: [Refusal: [RulePorts]] = [:]
    }

    /// The interfaces that the rules tell apart, the most specific first. A final `*` stands for any suffix, and the
    /// last entry is `*` alone.
    package private(set) var links = ["*"]
    package private(set) var stages: [Stage] = []
    package private(set) var restrictions: [FirewallSummary.Restriction] = []
    package private(set) var aliases: [LinkAlias] = []
    /// They name the rules against link-local addresses that swarmd's links do not get past.
    private(set) var linkFindings: [Finding] = []

    /// Refuses nobody.
    package init() {}

    package init(_ host: HostFacts) {
        let blocks = LinkLocalBlocks(host.firewalls)
        (aliases, linkFindings) = (blocks.aliases, blocks.findings)
        let chains = (host.firewalls + host.ipv6Firewalls).flatMap { firewall in
            firewall.chains.keys.sorted().compactMap { BaseChain($0, of: firewall) }
        }
        guard !chains.isEmpty else { return }
        var (starts, names): (Set<Int>, Set<String>) = ([1, 1 << 16], [])
        for port in PortJudgement.webPorts { starts.formUnion([Int(port), Int(port) + 1]) }
        for condition in chains.flatMap(\.conditions) {
            if case .input(let patterns) = condition { names.formUnion(patterns) }
            guard case .port(let ranges) = condition else { continue }
            for range in ranges { starts.formUnion([max(1, Int(range.lowerBound)), Int(range.upperBound) + 1]) }
        }
        links =
            names.filter { $0 != "lo" && $0 != "*" && !$0.hasPrefix(NetworkChecks.linkPrefix) }.sorted {
                ($0.hasSuffix("*") ? 1 : 0, $1.count, $0) < ($1.hasSuffix("*") ? 1 : 0, $0.count, $1)
            } + ["*"]
        judge(between: starts.sorted(), by: chains, on: host)
    }

    package var withoutRefusals: FirewallMirror {
        var open = FirewallMirror()
        open.aliases = aliases
        return open
    }

    /// The position in `links` of the entry that covers the interface.
    package static func position(of link: String, in links: some Collection<String>) -> Int {
        links.prefix { !Firewall.Match.isInterface(link, $0) }.count
    }

    /// All ports from one start up to the next meet the same rules.
    private mutating func judge(between starts: [Int], by chains: [BaseChain], on host: HostFacts) {
        let entrances = HostEntrances(host, links: links, aliases: aliases)
        var known: [[Bool]: PortJudgement] = [:]
        // The last two hold what follows for IPv6 from restrictions of IPv4.
        var all = (0...chains.count).flatMap { _ in [Stage(isIPv6: false), Stage(isIPv6: true)] }
        var restricted: [FirewallSummary.Restriction: [RulePorts]] = [:]
        for transport in ["tcp", "udp", "sctp"] {
            for (first, end) in zip(starts, starts.dropFirst()) {
                let port = HostPort(UInt16(first), transport)
                let key = PortJudgement.key(of: port, chains)
                let judgement = known[key] ?? PortJudgement(of: port, chains, links: links, entrances)
                known[key] = judgement
                let ports = RulePorts(port.number...UInt16(end - 1), transport: transport)
                for (index, refusal) in judgement.refusals.enumerated() where !refusal.isEmpty {
                    all[index].ports[refusal, default: []].extend(by: ports)
                }
                for restriction in judgement.restrictions { restricted[restriction, default: []].extend(by: ports) }
            }
        }
        stages = all.filter { !$0.ports.isEmpty }
        restrictions = restricted.map { restriction, ports in
            var complete = restriction
            complete.ports = ports
            return complete
        }.sorted { ($0.firewall, $0.extent.rawValue, $0.remedy) < ($1.firewall, $1.extent.rawValue, $1.remedy) }
    }
}

extension [RulePorts] {
    fileprivate mutating func extend(by ports: RulePorts) {
        guard let last, last.transport == ports.transport, last.range.upperBound == ports.range.lowerBound - 1 else {
            return append(ports)
        }
        self[count - 1] = RulePorts(last.range.lowerBound...ports.range.upperBound, transport: ports.transport)
    }
}
