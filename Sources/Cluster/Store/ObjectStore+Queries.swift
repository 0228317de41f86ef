import HashTreeCollections
package import SwarmModel

/// Who uses what, for refusing a removal with the users' names.
extension ObjectStore {
    /// Objects of all kinds.
    package var count: Int {
        nodes.count + services.count + networks.count + secrets.count + configs.count + tasks.count
            + resources.count + (cluster == nil ? 0 : 1)
    }

    /// The services whose template refers to a secret, in the order of their names.
    package func services(usingSecret id: ObjectID) -> [Service] {
        byName(using: id) { $0.secrets?.contains { $0.secretID == id } == true }
    }

    /// The services whose template refers to a config, in the order of their names.
    package func services(usingConfig id: ObjectID) -> [Service] {
        byName(using: id) { $0.configs?.contains { $0.configID == id } == true }
    }

    /// The routing mesh's network, if there is one.
    package var ingressNetwork: Network? { lookups.catalog.ingressID.flatMap { networks[$0] } }

    private func byName(using file: ObjectID, where matches: (ContainerSpec) -> Bool) -> [Service] {
        services(with: .file(file)).filter { $0.spec.taskTemplate.containerSpec.map(matches) == true }
            .sorted { ($0.spec.name, $0.id) < ($1.spec.name, $1.id) }
    }
}
