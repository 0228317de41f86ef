import SwarmModel

/// What it means for its callers when a running service enters or leaves the mesh.
enum MeshTransition {
    static func warnings(_ specs: StackSpecs, over state: StackState) -> [String] {
        let (wanted, deployed): ([ServiceSpec], [ServiceSpec]) = (
            specs.services.map(\.spec), state.services.map(\.spec)
        )
        let (members, former): ([ServiceSpec], [ServiceSpec]) = (
            wanted.filter(\.isMeshProxy), deployed.filter(\.isMeshProxy)
        )
        return wanted.compactMap { spec in
            guard (members + former).contains(where: { $0.isSidecar(of: spec) }),
                let old = deployed.first(where: { $0.name == spec.name })
            else { return nil }
            guard members.contains(where: { $0.isSidecar(of: spec) }) else {
                return "service \(spec.name) leaves the mesh: its traffic becomes clear text, and URLs need the "
                    + "application's own port. The deployment waits for its new tasks, and then removes its proxy"
            }
            guard old.options.allowFrom == nil, spec.labels?[AllowRule.label]?.hasPrefix("*:443") == true else {
                return nil
            }
            return "service \(spec.name): the mesh closes its ports at once, so calls fail from every task that does "
                + "not use a proxy yet. For a change without failures, deploy it with allow.from \"*\" first"
        }
    }

    /// The proxies of services that stay, but no longer have `mesh`.
    static func obsoleteProxies(_ specs: StackSpecs, among deployed: [ServiceSpec]) -> [String] {
        deployed.filter { proxy in
            proxy.isMeshProxy && !specs.services.contains { $0.spec.name == proxy.name }
                && specs.services.contains { proxy.isSidecar(of: $0.spec) }
        }.map(\.name)
    }
}
