import SwarmCore

/// Finds what a name means to one container.
struct NameLookup {
    /// The records of one name on one network. A service without tasks has a record without addresses.
    struct Match {
        let zone: ZoneIndex
        let entries: [ZoneIndex.Entry]

        var addresses: [IPv4Address] { Self.merged(entries) }

        var ipv6Addresses: [IPv6Address] {
            Self.merged(entries.filter { !$0.isIPv4Only }).compactMap(zone.ipv6Address)
        }

        /// The services that have the name, and whether it is their `tasks.` name.
        var services: [(service: ServiceRecord, listsTasks: Bool)] {
            var seen: Set<String> = []
            return entries.compactMap { entry in
                guard let id = entry.serviceID, seen.insert(id).inserted else { return nil }
                return zone.services[id: id].map { ($0, entry.listsTasks) }
            }
        }

        private static func merged(_ entries: [ZoneIndex.Entry]) -> [IPv4Address] {
            guard entries.count > 1 else { return entries.first?.addresses ?? [] }
            return entries.flatMap(\.addresses).withoutRepeats
        }
    }

    let directory: DirectoryIndex
    let scope: ResolverScope

    /// Takes a lower-case name. A link hides a record of the same name while its target exists.
    func find(_ name: Name) -> Match? {
        scope.links[name].flatMap(findRecord) ?? findName(name)
    }

    /// Whether a lower-case name is a slot's `SERVICE.N`, `N.SERVICE` or host name, whether or not it has a task.
    func isSlotName(_ name: Name) -> Bool {
        let labels = name.labels
        guard labels.count == 2 else { return labels.count == 1 && zones.contains { $0.slotHostnames[name] != nil } }
        func isNumber(_ label: ArraySlice<UInt8>) -> Bool {
            label.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        }
        // A service may be named like a top-level domain, so few names of the second form are kept from upstream.
        guard isNumber(labels[1]) || isNumber(labels[0]) && labels[0].count <= 2 else { return false }
        let label = labels[isNumber(labels[1]) ? 0 : 1]
        let service = Name(uncheckedWire: [UInt8(label.count)] + label)
        return zones.contains { $0.entries[service]?.contains { $0.rank == .serviceName } == true }
    }

    /// The target of the PTR record for a lower-case name under `in-addr.arpa` or `ip6.arpa`.
    func pointer(for name: Name) -> Name? {
        if let octets = name.reverseAddress {
            let address = IPv4Address(octets.reduce(0) { $0 << 8 | UInt32($1) })
            return zones.lazy.compactMap { $0.name(of: address) }.first
        }
        guard let address = name.reverseIPv6Address.flatMap(IPv6Address.init(bytes:)) else { return nil }
        return zones.lazy.compactMap { zone in zone.ipv6?.ipv4Address(for: address).flatMap(zone.name) }.first
    }

    private var zones: [ZoneIndex] { scope.networks.compactMap { directory.networks[$0] } }

    /// A task that does not serve hides no service, on any network, and no serving task unless that is of another
    /// stack: a member of a database must not join another stack's cluster.
    private func findName(_ name: Name) -> Match? {
        let match = findRecord(name) ?? findImport(name)
        guard match?.entries.contains(where: { $0.serviceID != nil || isOwn($0) }) != true else { return match }
        guard let fallback = findFallback(name, where: { _ in true }) else { return match }
        return findFallback(name, where: isOwn) ?? match ?? fallback
    }

    private func isOwn(_ entry: ZoneIndex.Entry) -> Bool { entry.stack != nil && entry.stack == scope.stack }

    private func findRecord(_ name: Name) -> Match? { search(name) { !$0.rank.isFallback } }

    /// The lowest rank on any of the networks.
    private func findFallback(_ name: Name, where isEligible: (ZoneIndex.Entry) -> Bool) -> Match? {
        var found: Match?
        var limit = ZoneIndex.Rank.fallback(.max)
        while let better = search(name, where: { $0.rank.isFallback && $0.rank < limit && isEligible($0) }) {
            (found, limit) = (better, better.entries[0].rank)
        }
        return found
    }

    /// In order: the container's stack on any of its networks, the first network that has the name, `NAME.NETWORK`.
    private func search(_ name: Name, where isEligible: (ZoneIndex.Entry) -> Bool) -> Match? {
        let zones = self.zones
        if scope.stack != nil {
            for zone in zones {
                if let match = best(of: name, in: zone, where: { isOwn($0) && isEligible($0) }) { return match }
            }
        }
        for zone in zones {
            if let match = best(of: name, in: zone, where: isEligible) { return match }
        }
        for zone in zones {
            guard let rest = name.dropping(suffix: zone.suffix) else { continue }
            // A service's own name comes first here, so that no alias can hide the target of a PTR or SRV record.
            let match =
                best(of: rest, in: zone) { $0.rank == .serviceName && isEligible($0) }
                ?? best(of: rest, in: zone) { isOwn($0) && isEligible($0) }
                ?? best(of: rest, in: zone, where: isEligible)
            if let match { return match }
        }
        return nil
    }

    /// `SERVICE.PEER`, for containers with egress. A service's alias counts only within its stack.
    private func findImport(_ name: Name) -> Match? {
        guard scope.forwardsUpstream, let zone = directory.networks[ServiceDirectory.importsZone] else { return nil }
        return best(of: name, in: zone) { !$0.listsTasks && isOwn($0) }
            ?? best(of: name, in: zone) { !$0.listsTasks && $0.rank == .serviceName }
    }

    private func best(of name: Name, in zone: ZoneIndex, where isEligible: (ZoneIndex.Entry) -> Bool) -> Match? {
        let entries = zone.entries[name]?.filter(isEligible) ?? []
        guard let rank = entries.map(\.rank).min() else { return nil }
        return Match(zone: zone, entries: entries.filter { $0.rank == rank }.map(asSeen))
    }

    private func asSeen(_ entry: ZoneIndex.Entry) -> ZoneIndex.Entry {
        guard let all = entry.memberAddresses, entry.serviceID == scope.serviceID else { return entry }
        var whole: ZoneIndex.Entry = entry
        whole.addresses = all
        return whole
    }
}
