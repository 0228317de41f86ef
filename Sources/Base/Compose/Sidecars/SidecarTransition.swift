import SwarmModel

/// Keeps a service from running outside the network that it should share, such as a VPN client's, unnoticed.
package enum SidecarTransition {
    /// Only the files show this, so no manager can check it.
    package static func errors(_ specs: StackSpecs, over state: StackState) -> [String] {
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
}
