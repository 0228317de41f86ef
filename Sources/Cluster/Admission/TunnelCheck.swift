package import Store
package import SwarmCore
package import SwarmModel

/// Keeps tunnels to admins, because a tunnel puts an outside machine on a network.
package struct TunnelCheck {
    private static let capabilities: Set<String> = ["NET_ADMIN", "SETUID", "SETGID"]

    private let store: ObjectStore
    private let principal: Principal

    package init(store: ObjectStore, principal: Principal) { (self.store, self.principal) = (store, principal) }

    private var isAdmin: Bool { principal.role == .admin && principal.stacks == nil }

    /// Judges what a request would store, so that a rollback or a revision counts like any other change.
    package func check(_ actions: [StoreAction]) throws(SwarmError) {
        guard !isAdmin else { return }
        for action in actions {
            switch action {
            case .create(.service(let service)), .update(.service(let service)):
                let old: Service? = store.services[service.id]
                // An unchanged file deploys again. Only a job would run for that.
                if service.spec == old?.spec, !service.spec.isJob { continue }
                try check([service.spec, old?.spec, old?.previousSpec])
            case .remove(.service, let id): try check([store.services[id]?.spec])
            case .create(.secret(let secret)), .update(.secret(let secret)):
                let old: SecretSpec? = store.secrets[secret.id]?.spec
                if secret.spec != old { try check(keys: [secret.spec, old]) }
            case .remove(.secret, let id): try check(keys: [store.secrets[id]?.spec])
            default: break
            }
        }
    }

    /// An admin's tunnel without what every tunnel needs; nil for any other service.
    ///
    /// Only the default policy could grant that to a service outside stacks, and all stacks would get it too.
    func remainder(of spec: ServiceSpec) -> ServiceSpec? {
        guard isAdmin, spec.labels?[TunnelLabel.key] != nil, stackName(in: spec.labels) == nil,
            var container = spec.taskTemplate.containerSpec
        else { return nil }
        var rest: ServiceSpec = spec
        let devices: String = ServiceOptionTable.prefix + "container.devices"
        if spec.labels?[devices] == "/dev/net/tun" { rest.labels?[devices] = nil }
        container.capabilityAdd?.removeAll { Self.capabilities.contains(String($0.trimmingPrefix("CAP_"))) }
        container.sysctls?["net.ipv4.ip_forward"] = nil
        // It sets up its link as root, which `restricted` would refuse.
        container.user = "65534"
        rest.taskTemplate.containerSpec = container
        rest.taskTemplate.networks?.removeAll { store.networks[$0.target ?? ""]?.spec.isOverlay == true }
        return rest
    }

    private func check(_ specs: [ServiceSpec?]) throws(SwarmError) {
        // A sidecar shares the tunnel's network namespace.
        for case let spec? in specs where isTunnel(spec) || store.partner(of: spec).map({ isTunnel($0.spec) }) == true {
            throw refusal("service \(spec.name) is a tunnel, or has a tunnel's key or network")
        }
    }

    private func check(keys: [SecretSpec?]) throws(SwarmError) {
        for case let key? in keys where key.labels?[TunnelLabel.key] != nil {
            throw refusal("secret \(key.name) is a tunnel's key")
        }
    }

    /// With the key, a service can serve the machine also without the label.
    private func isTunnel(_ spec: ServiceSpec) -> Bool {
        spec.labels?[TunnelLabel.key] != nil
            || (spec.taskTemplate.containerSpec?.secrets ?? []).contains {
                store.secrets[$0.secretID]?.spec.labels?[TunnelLabel.key] != nil
            }
    }

    private func refusal(_ reason: String) -> SwarmError {
        SwarmError(
            .permissionDenied,
            "\(reason): only an admin without a stack limit may add, update or remove a tunnel. Ask one to do it")
    }
}
