import SwarmModel

/// Keeps a service from running outside the network that it should share, such as a VPN client's, unnoticed.
enum SidecarTransition {
    static func errors(_ specs: StackSpecs, over state: StackState) -> [String] {
        specs.services.compactMap { service in
            guard let obstacle = service.sidecarObstacle else { return nil }
            let name: String = service.spec.name
            if state.services.contains(where: { $0.spec.name == name && $0.spec.isSidecar }) {
                return "\(obstacle). \(name) is deployed as a sidecar; to end that, remove network_mode"
            }
            return service.mustJoinNetwork
                ? "\(obstacle). \(name) would start outside the network that its network_mode names" : nil
        }
    }

    /// For an edit, and for a rollback to a revision from before the switch.
    static func warnings(_ specs: StackSpecs, over state: StackState) -> [String] {
        state.services.map(\.spec).filter { $0.isSidecar && !$0.isMeshProxy }.compactMap { old in
            guard let partner = old.options.sidecarOf,
                let new = specs.services.first(where: { $0.spec.name == old.name }), new.sidecarObstacle == nil
            else { return nil }
            guard new.spec.isSidecar else {
                return "service \(old.name) leaves the network of \(partner): its traffic no longer passes through that"
            }
            guard old.options.sidecarIndependent, !new.spec.options.sidecarIndependent else { return nil }
            return "service \(old.name) stops sharing the DNS resolver of \(partner), which then gets traffic only "
                + "while \(old.name) is ready"
        }
    }
}
