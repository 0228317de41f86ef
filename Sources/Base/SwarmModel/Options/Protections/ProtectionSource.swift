/// What has set one of a service's protections, and so decides which requests remove it by leaving it out.
package enum ProtectionSource: String, Sendable, Codable {
    /// A command or a request of the API. No stack file removes it.
    case command
    /// A stack file's `deploy.labels`, which every client sends.
    case label
    /// A key of a stack file that only `swarmctl` reads, such as `x-swarmd` or a port's address.
    case key

    /// The query parameters in which `swarmctl` lists what its file sets.
    package static let parameters: KeyValuePairs<String, ProtectionSource> = ["fileLabels": .label, "fileKeys": .key]
}

/// The sources of protections, by their names in ``ServiceOptions/protections``.
package typealias ProtectionSources = [String: ProtectionSource]

extension ServiceOptions {
    /// The protections' values by their keys. Each port's address has a name of its own, because it has its own source.
    package var protections: [String: String] {
        var found: [String: String] = [:]
        for (label, value) in labels ?? [:] where label != PortAddress.label {
            if let row = ServiceOptionTable.row(label: label), row.scope == .protection { found[row.key] = value }
        }
        for item in self.portAddresses { found[item.protectionName] = item.description }
        return found
    }
}

extension Service {
    /// Brings the sources up to date after the specification was set. `stated` has those that the request names.
    ///
    /// Any other value keeps its source, which an earlier release has not recorded. A new value is a command's.
    package mutating func recordProtections(after old: Service?, stated: ProtectionSources, isRollback: Bool) {
        typealias Record = (values: [String: String], sources: ProtectionSources?)
        func sources(of spec: ServiceSpec?, among records: [Record], stated: ProtectionSources) -> ProtectionSources? {
            var found: ProtectionSources = [:]
            for (name, value) in spec?.options.protections ?? [:] {
                let record: Record = records.first { $0.values[name] == value } ?? ([:], [name: .command])
                found[name] = stated[name] ?? record.sources?[name]
            }
            return found.isEmpty ? nil : found
        }
        let replaced: Record = (old?.spec.options.protections ?? [:], old?.protectionSources)
        let earlier: Record = (old?.previousSpec?.options.protections ?? [:], old?.previousProtectionSources)
        protectionSources = sources(of: spec, among: isRollback ? [replaced, earlier] : [replaced], stated: stated)
        let current: Record = (spec.options.protections, protectionSources)
        previousProtectionSources = sources(of: previousSpec, among: [current, replaced, earlier], stated: [:])
    }
}
