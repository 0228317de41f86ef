package import SwarmModel

extension SidecarGroup {
    /// Whether the task that routes the others' traffic has no process, so that this would leave outside its tunnel.
    ///
    /// `isRouter` says whether a task may change the namespace's routes. Beside any other, sidecars can still flush.
    package func hasEndedVPN(isRouter: (SwarmTask) -> Bool) -> Bool {
        guard let partner else { return false }
        guard partner.machine.mayHaveProcess else {
            // An ordinary sidecar of such a partner may be its log shipper, unless the partner has a tunnel's device.
            let hasDevice: Bool = partner.task.options.containerDevices.contains { $0.hostPath == "/dev/net/tun" }
            return partner.machine.hasDrained && isRouter(partner.task)
                && sidecars.contains { hasDevice || $0.task.options.sidecarIndependent }
        }
        let clients: [Member] = sidecars.filter { $0.isFirst && isRouter($0.task) }
        return partner.task.neededSidecars.contains { need in
            let own: [Member] = clients.filter { $0.task.serviceID == need.serviceID }
            return !own.isEmpty && !own.contains { $0.machine.mayHaveProcess || $0.isExcused }
        }
    }
}
