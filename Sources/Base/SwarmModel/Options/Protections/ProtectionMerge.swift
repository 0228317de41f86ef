/// Completes a spec that replaces a service's whole spec with the protections that it must not drop.
package struct ProtectionMerge {
    /// The other options of a feature need these.
    private static let prerequisites: KeyValuePairs<String, String> = ["backup.": "backup.target", "api.": "api.role"]

    package private(set) var spec: ServiceSpec
    /// The keys that the request lacks, and that stay.
    package private(set) var kept: [String] = []
    /// The sources of the addresses that have followed their ports to other numbers.
    package private(set) var movedSources: ProtectionSources = [:]

    /// `isRemovable` gets a protection's name, and says whether the request's source has set it.
    package init(
        _ asked: ServiceSpec, over old: Service, switchedOff: Set<String>, isRemovable: (String) -> Bool
    ) {
        spec = asked
        let rows: [OptionRow] = (old.spec.options.labels ?? [:]).keys.compactMap(ServiceOptionTable.row).filter {
            $0.scope == .protection && $0.label != PortAddress.label && asked.labels?[$0.label] == nil
        }
        var keys: Set<String> = Set(rows.map(\.key).filter { !switchedOff.contains($0) && !isRemovable($0) })
        for (prefix, needed) in Self.prerequisites where keys.contains(where: { $0.hasPrefix(prefix) }) {
            if switchedOff.contains(needed) {
                keys = keys.filter { !$0.hasPrefix(prefix) }
            } else if rows.contains(where: { $0.key == needed }) {
                keys.insert(needed)
            }
        }
        spec.copyOptions(keys, from: old.spec)
        if !spec.isScheduledJob {
            keys = keys.filter { !$0.hasPrefix("cron.") }
            spec = asked
            spec.copyOptions(keys, from: old.spec)
        }
        if !switchedOff.contains(PortAddress.key) {
            let items: [PortAddress] = old.spec.options.portAddresses.filter { !isRemovable($0.protectionName) }
            for (item, origin) in spec.addPortAddresses(items, of: old.spec) {
                keys.insert(PortAddress.key)
                if item != origin { movedSources[item.protectionName] = old.protectionSources?[origin.protectionName] }
            }
        }
        kept = keys.sorted()
    }

    /// Tells the user what stays, and how to remove it.
    package var notice: String? {
        guard let first = kept.first else { return nil }
        return "service \(spec.name) keeps \(kept.joined(separator: ", ")), which this deployment has not set. To "
            + "remove one, set it to \(OptionRow.off), as in the label \(ServiceOptionTable.prefix)\(first)="
            + OptionRow.off
    }
}

extension OptionRow {
    package static let off: String = "off"

    /// Whether the text asks to remove a protection. Where `off` is the option's default, it is stored like any value.
    package func isSwitchedOff(by text: String) -> Bool {
        scope == .protection && text == Self.off && !((try? check(text)) != nil && areEquivalent(text, nil))
    }
}

extension ServiceSpec {
    /// Removes the labels that switch a protection off, which are never stored, and returns their keys.
    ///
    /// An earlier release may have `stored` that word as a name.
    package mutating func takeSwitchedOff(stored: ServiceSpec? = nil) -> Set<String> {
        var keys: Set<String> = []
        for (label, value) in labels ?? [:] where stored?.labels?[label] != value {
            guard let row = ServiceOptionTable.row(label: label), row.isSwitchedOff(by: value) else { continue }
            labels?[label] = nil
            keys.insert(row.key)
        }
        return keys
    }

    mutating func copyOptions(_ keys: some Sequence<String>, from other: ServiceSpec) {
        for label in keys.map({ ServiceOptionTable.prefix + $0 }) where labels?[label] != other.labels?[label] {
            labels = labels ?? [:]
            labels?[label] = other.labels?[label]
        }
    }
}
