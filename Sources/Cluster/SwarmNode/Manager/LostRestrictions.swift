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
        let sources: [String] = new.taskTemplate.containerSpec?.mounts?.compactMap(\.source) ?? []
        let hasSocket: Bool = sources.contains(where: APIGrant.isDockerSocket)
        return old.options.protections(missingIn: new.options).filter { hasSocket || !$0.key.hasPrefix("api.") }
            .map { "service \(new.name) no longer has \($0.key): \($0.consequence)" }
    }
}
