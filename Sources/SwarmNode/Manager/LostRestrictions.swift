import Store
import SwarmModel

/// Warns of an update that removes a restriction from a service.
///
/// That is easy to do by accident: Docker's client drops `x-swarmd`, and an empty flag removes its label.
enum LostRestrictions {
    static func warnings(for actions: [StoreAction], in store: ObjectStore) -> [String] {
        actions.flatMap { action -> [String] in
            guard case .update(.service(let service)) = action, let old = store.services[service.id] else { return [] }
            return warnings(from: old.spec, to: service.spec)
        }
    }

    static func warnings(from old: ServiceSpec, to new: ServiceSpec) -> [String] {
        var warnings: [String] = []
        if old.labels?[AllowRule.label] != nil, new.labels?[AllowRule.label] == nil {
            warnings.append("service \(new.name) no longer has allow.from: every task on its networks can reach it")
        }
        let sources = new.taskTemplate.containerSpec?.mounts?.compactMap(\.source) ?? []
        if old.options.apiRole != nil, new.options.apiRole == nil, sources.contains(where: APIGrant.isDockerSocket) {
            warnings.append("service \(new.name) no longer has api.role: its API socket now has the role admin")
        }
        return warnings
    }
}
