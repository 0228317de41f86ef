package import Store
import SwarmCore
package import SwarmModel

/// Gives a service that is being stored its ``ImposedRules``, and warns where its egress is not what its spec suggests.
package struct EgressCheck {
    let store: ObjectStore

    package init(store: ObjectStore) { self.store = store }

    package func apply(to service: inout Service) -> [String] {
        if store.services[service.id] == nil { service.editImposedRules { $0.closesMetadata = true } }
        PolicySet(store).imposeRules(on: &service)
        let (name, old): (String, Service?) = (service.spec.name, store.services[service.id])
        guard store.routesOnlyThroughIngress(service.spec) else {
            guard store.hasOnlyInternalNetworks(service.spec), service.spec.options.allowTo?.isEmpty == false,
                FailoverCheck(store: store, principal: .daemon).targets(of: service).isEmpty
            else { return [] }
            return ["service \(name) has only internal networks, so allow.to gives it no egress: add another network"]
        }
        let hadEgress: Bool = [old?.spec, old?.previousSpec].compactMap(\.self).contains(
            where: store.routesOnlyThroughIngress)
        if !hadEgress { service.editImposedRules { $0.closesIngress = true } }
        return []
    }
}
