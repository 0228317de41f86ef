package import SwarmModel

/// What a service's networks mean for its network policy.
extension ObjectStore {
    /// Names the first of the networks whose traffic swarmd cannot filter.
    package func unfilteredNetwork(among ids: [ObjectID]) -> String? {
        if ids.contains("host") { return "the host network" }
        let other: NetworkSpec? = ids.compactMap { networks[$0]?.spec }.first {
            !$0.isOverlay && $0.driverName != "bridge"
        }
        return other.map { "\($0.driverName) network \($0.name)" }
    }

    package func hasOnlyInternalNetworks(_ spec: ServiceSpec) -> Bool {
        !spec.attachments.isEmpty && spec.attachments.allSatisfy { networks[$0.target ?? ""]?.spec.isInternal == true }
    }

    /// Whether its tasks have a route of their own to outside addresses, and the nodes can filter it.
    package func hasFilteredEgress(_ spec: ServiceSpec) -> Bool {
        let targets = spec.attachments.compactMap(\.target)
        return !spec.isExternal && !spec.isSidecar && !targets.contains("none") && !hasOnlyInternalNetworks(spec)
            && unfilteredNetwork(among: targets) == nil
    }

    /// Whether its tasks have a default route only because they publish a port.
    package func routesOnlyThroughIngress(_ spec: ServiceSpec) -> Bool {
        hasOnlyInternalNetworks(spec) && spec.endpointSpec?.ports?.contains { !$0.isHostMode } == true
    }

    /// Whether a service on internal networks reaches every address. The newest feature level ends that.
    package func leaksThroughIngress(_ service: Service) -> Bool {
        routesOnlyThroughIngress(service.spec) && service.imposedRules?.closesIngress != true
            && service.imposedRules?.allowTo == nil && service.spec.options.allowTo == nil
    }
}
