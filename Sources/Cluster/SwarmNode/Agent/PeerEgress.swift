package import Dispatching
package import Overlay
import SwarmCore
package import SwarmModel

/// Whether a local service's options may take a container's connection to a peer.
///
/// The container calls a virtual IP on its own network, so the kernel's egress rules see nothing to refuse.
package struct PeerEgress {
    private let limit: EgressLimit?
    private let task: SwarmTask?

    /// `task` is nil for a standalone container or a build.
    package init(limit: EgressLimit?, task: SwarmTask?) { (self.limit, self.task) = (limit, task) }

    /// The list that a task has only for its internal networks does not count, because failover covers those.
    package func allowsFailover(of service: ServiceEndpoints, port: UInt16) -> Bool {
        guard let task else { return limit?.allowsPeers(port: port) != false }
        guard service.checksCallers == true || task.imposedRules?.limitsFailover == true else { return true }
        let stated: EgressLimit? = EgressLimit(
            of: .anybody, own: task.serviceLabels?[EgressRule.label], ceiling: task.imposedRules?.allowTo)
        return stated?.allowsPeers(port: port) != false
    }

    /// Whether the peers with a share may stand in for a service that has no ready task.
    package func allowsPeers(port: UInt16) -> Bool { limit?.allowsPeers(port: port) != false }

    /// A task on internal networks takes part in shares only if its own list says so.
    package func allowsShare(port: UInt16) -> Bool {
        let own: [NetworkSpec] = (task?.networksAttachments ?? []).map(\.network.spec).filter { $0.ingress != true }
        let isInternal: Bool = !own.isEmpty && own.allSatisfy { $0.isInternal == true }
        return allowsPeers(port: port) && (!isInternal || task?.serviceLabels?[EgressRule.label] != nil)
    }
}
