/// One name in a node's CDI files. Several names can stand for the same hardware, so tasks reserve units instead.
package struct OfferedDevice: Sendable, Hashable, Codable {
    package var kind: String
    package var name: String
    /// The smallest parts that it consists of, each under its main name.
    package var units: [String]

    package init(kind: String, name: String, units: [String]) {
        (self.kind, self.name, self.units) = (kind, name, units)
    }

    package var id: NamedGenericResource { NamedGenericResource(kind: kind, value: name) }
    package var unitIDs: [NamedGenericResource] { units.map { NamedGenericResource(kind: kind, value: $0) } }

    enum CodingKeys: String, CodingKey {
        case kind = "Kind"
        case name = "Name"
        case units = "Units"
    }
}

extension NamedGenericResource {
    /// `vendor.com/class=name`.
    package var qualifiedName: String { "\(kind)=\(value)" }
}

extension [OfferedDevice] {
    /// Every piece of hardware once.
    package var units: [NamedGenericResource] { filter { $0.units == [$0.name] }.map(\.id) }

    /// Chooses the units that meet all claims, the earlier ones of `free` first. Nil if there are not enough.
    package func choose(_ claims: [DeviceClaim], from free: [NamedGenericResource]) -> [NamedGenericResource]? {
        let available: Set<NamedGenericResource> = Set(free)
        var chosen: Set<NamedGenericResource> = []
        for claim in claims where claim.name != nil {
            let candidates: [[NamedGenericResource]] =
                claim.name == DeviceClaim.all
                ? [units.filter { claim.matches(kind: $0.kind) }]
                : filter { $0.name == claim.name && claim.matches(kind: $0.kind) }.map(\.unitIDs)
            guard let found = candidates.first(where: { !$0.isEmpty && available.isSuperset(of: $0) }) else {
                return nil
            }
            chosen.formUnion(found)
        }
        // A claim without a vendor goes last, because it could take what another one depends on.
        let counted: [DeviceClaim] = claims.filter { $0.name == nil }
        for claim in counted.filter({ $0.kind.contains("/") }) + counted.filter({ !$0.kind.contains("/") }) {
            let found = free.filter { claim.matches(kind: $0.kind) && !chosen.contains($0) }.prefix(claim.count)
            guard found.count == claim.count else { return nil }
            chosen.formUnion(found)
        }
        return free.filter(chosen.contains)
    }
}

extension NodeDescription {
    /// Advertises the units as named generic resources. A kind that the node's settings name already stays as it is.
    package mutating func offer(_ found: [OfferedDevice]) {
        let own: [String: Int64] = resources.genericCounts
        let offered: [OfferedDevice] = found.filter { own[$0.kind] == nil }
        guard !offered.isEmpty else { return }
        devices = offered
        resources.genericResources = (resources.genericResources ?? []) + offered.units.map { .init(named: $0) }
    }

    package func offersDevices(ofKind kind: String) -> Bool { devices?.contains { $0.kind == kind } == true }
}
