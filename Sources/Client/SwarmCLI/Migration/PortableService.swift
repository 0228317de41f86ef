package import SwarmCore
package import SwarmModel

/// Converts a service's references between the IDs of one swarm and names, which mean the same in every swarm.
package enum PortableService {
    /// The IDs of a swarm's objects, by name.
    package struct Identifiers: Sendable {
        package var networks: [String: String]
        package var configs: [String: String]
        package var secrets: [String: String]

        package init(_ inventory: SwarmInventory) {
            let userDefined = inventory.networks.filter(\.isUserDefined)
            networks = Dictionary(userDefined.map { ($0.spec.name, $0.id) }) { first, _ in first }
            configs = Dictionary(inventory.configs.map { ($0.spec.name, $0.id) }) { first, _ in first }
            secrets = Dictionary(inventory.secrets.map { ($0.spec.name, $0.id) }) { first, _ in first }
        }
    }

    /// Replaces every network, config and secret ID with the object's name.
    static func named(_ original: ServiceSpec, in inventory: SwarmInventory) -> ServiceSpec {
        mapReferences(of: original) { kind, id in
            switch kind {
            case .network: inventory.networks.first { $0.id == id }?.spec.name ?? id
            case .config: inventory.configs.first { $0.id == id }?.spec.name ?? id
            default: inventory.secrets.first { $0.id == id }?.spec.name ?? id
            }
        }
    }

    /// Replaces the names with the IDs of the target.
    package static func resolved(_ spec: ServiceSpec, with ids: Identifiers) throws(SwarmError) -> ServiceSpec {
        var missing: [String] = []
        let resolved = mapReferences(of: spec) { kind, name in
            if kind == .network, SwarmInventory.Network.predefined.contains(name) { return name }
            let id = (kind == .network ? ids.networks : kind == .config ? ids.configs : ids.secrets)[name]
            if id == nil { missing.append("\(kind.rawValue) \(name)") }
            return id ?? name
        }
        guard missing.isEmpty else { throw SwarmError(.notFound, "it needs \(missing.joined(separator: ", "))") }
        return resolved
    }

    /// The objects that a specification with names refers to.
    static func references(of spec: ServiceSpec) -> [(kind: MigrationPlan.Kind, name: String)] {
        var found: [(kind: MigrationPlan.Kind, name: String)] = []
        _ = mapReferences(of: spec) { kind, name in
            if !found.contains(where: { $0 == (kind, name) }) { found.append((kind, name)) }
            return name
        }
        return found
    }

    /// Also moves networks from their deprecated place into the task template.
    private static func mapReferences(
        of original: ServiceSpec, _ transform: (MigrationPlan.Kind, String) -> String
    ) -> ServiceSpec {
        var (spec, attachments) = (original, original.attachments)
        for index in attachments.indices {
            attachments[index].target = transform(.network, attachments[index].target ?? "")
        }
        (spec.networks, spec.taskTemplate.networks) = (nil, attachments.isEmpty ? nil : attachments)
        guard var container = spec.taskTemplate.containerSpec else { return spec }
        for (index, reference) in (container.configs ?? []).enumerated() {
            container.configs?[index].configID = transform(.config, reference.configID)
        }
        for (index, reference) in (container.secrets ?? []).enumerated() {
            container.secrets?[index].secretID = transform(.secret, reference.secretID)
        }
        if let config = container.privileges?.credentialSpec?.config, !config.isEmpty {
            container.privileges?.credentialSpec?.config = transform(.config, config)
        }
        spec.taskTemplate.containerSpec = container
        return spec
    }
}
