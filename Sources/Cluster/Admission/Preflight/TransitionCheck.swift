import SwarmModel

/// Says what it means for its traffic when a running service enters or leaves the mesh, or its partner's network.
struct TransitionCheck {
    private let stack: PlannedStack
    private let proxies: [ServiceSpec]
    private let formerProxies: [ServiceSpec]

    init(_ stack: PlannedStack) {
        self.stack = stack
        proxies = stack.services.filter(Self.isProxy)
        formerProxies = stack.deployed.map(\.spec).filter(Self.isProxy)
    }

    var findings: [ChangeFinding] {
        stack.deployed.map(\.spec).flatMap { old -> [ChangeFinding] in
            guard let new = stack.service(named: old.name) else { return [] }
            return [meshChange(from: old, to: new), Self.networkChange(from: old, to: new)].compactMap(\.self)
        }
    }

    private static func isProxy(_ spec: ServiceSpec) -> Bool {
        spec.labels?[ServiceSpec.meshProxyLabel] != nil && spec.isSidecar
    }

    private func meshChange(from old: ServiceSpec, to new: ServiceSpec) -> ChangeFinding? {
        guard proxies.contains(where: { $0.isSidecar(of: new) }) else {
            guard formerProxies.contains(where: { $0.isSidecar(of: new) }) else { return nil }
            return ChangeFinding(
                .warning, .transition, service: new.name,
                "service \(new.name) leaves the mesh: its traffic becomes clear text, and URLs need the application's "
                    + "own port. The deployment waits for its new tasks, and then removes its proxy")
        }
        guard old.options.allowFrom == nil, new.labels?[AllowRule.label]?.hasPrefix("*:443") == true else { return nil }
        return ChangeFinding(
            .warning, .transition, service: new.name,
            "service \(new.name): the mesh closes its ports at once, so calls fail from every task that does not use a "
                + "proxy yet",
            remedy: "For a change without failures, deploy it with allow.from \"*\" first")
    }

    /// An edit can do this, and so can a rollback to a revision from before the service became a sidecar.
    private static func networkChange(from old: ServiceSpec, to new: ServiceSpec) -> ChangeFinding? {
        guard old.isSidecar, !isProxy(old), let partner = old.options.sidecarOf else { return nil }
        guard new.isSidecar else {
            return ChangeFinding(
                .warning, .transition, service: old.name,
                "service \(old.name) leaves the network of \(partner): its traffic no longer passes through that")
        }
        guard old.options.sidecarIndependent, !new.options.sidecarIndependent else { return nil }
        return ChangeFinding(
            .warning, .transition, service: old.name,
            "service \(old.name) stops sharing the DNS resolver of \(partner), which then gets traffic only while "
                + "\(old.name) is ready")
    }
}
