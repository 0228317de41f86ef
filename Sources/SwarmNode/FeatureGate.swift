package import Store
package import SwarmModel

extension ControlRequest {
    /// The features above the base level that this request uses. To gate a feature, return it here.
    ///
    /// The receiving node and the leader both refuse the request until every node supports them. The leader records
    /// their first use, and from then on the swarm admits no node of a lower level.
    package func requiredFeatures(in store: ObjectStore) -> [Feature] {
        switch self {
        case .createService(let spec, _): spec.requiredFeatures(replacing: nil)
        case .updateService(let id, _, let spec, let options):
            (options.rollback ? store.services[id]?.previousSpec : spec)?
                .requiredFeatures(replacing: store.services[id]?.spec) ?? []
        case .createNetwork(let spec) where spec.isEncrypted: [Feature("an encrypted network", level: .security)]
        case .createNetwork(let spec) where spec.isDualStack: [Feature("a network with IPv6", level: .balancing)]
        case .resource(let request) where request.kind == "peer": [Feature("cluster peering", level: .automation)]
        case .resource(let request) where request.kind == PlacementRequest.kind:
            [Feature("moving tasks", level: .automation)]
        case .resource(let request): [Feature(request.subject, level: request.featureLevel)]
        default: []
        }
    }
}

extension ResourceRequest {
    /// Kinds that restrict access. An older manager would store them without enforcing them.
    private static let securityKinds: Set<String> = [
        "token", "certificate-role", "stack-policy", "image-policy", "quarantine",
    ]

    fileprivate var featureLevel: FeatureLevel {
        Self.securityKinds.contains(kind.lowercased()) ? .security : .extensions
    }
}

extension ServiceSpec {
    /// Labels that the stored service has already do not count, so it can be updated during an upgrade.
    package func requiredFeatures(replacing old: ServiceSpec?) -> [Feature] {
        (labels ?? [:]).filter { old?.labels?[$0.key] != $0.value }.keys.sorted().compactMap { key in
            if key == AllowRule.label, labels?[key]?.contains("@") == true {
                return Feature("a peer in the label \(key)", level: .automation)
            }
            return ServiceOptionTable.row(label: key).map { Feature("the label \(key)", level: $0.level) }
        }
    }
}
