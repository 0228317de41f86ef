import SwarmCore
package import SwarmModel

/// What the client, which creates the edge's service, and the daemon, which configures its tasks, agree on.
///
/// Services outlive upgrades, so none of this can change.
package enum EdgeService {
    /// Of the service, its network, and the user of the providers' login.
    package static let name: String = "edge"
    /// Where Traefik says whether it is ready.
    package static let readyPort: UInt16 = 8082
    package static let readyPath: String = "/.well-known/edge-ready"
    /// Where swarmd listens on each task's loopback interface.
    package static let providerPort: UInt16 = 8083
    package static let certificatesPath: String = "/certificates"
    package static let passwordVariable: String = "TRAEFIK_PROVIDERS_SWARM_PASSWORD"
    /// The proxies whose `X-Forwarded-*` headers Traefik keeps, on port 80 and on port 443.
    package static let trustVariables: [String] = ["HTTP", "HTTPS"].map {
        "TRAEFIK_ENTRYPOINTS_\($0)_FORWARDEDHEADERS_TRUSTEDIPS"
    }
    /// Of the redirection to HTTPS. Challenges have a higher one.
    package static let redirectPriority: Int = 1_000_000

    /// The password of a task of the edge, and nil for any other.
    package static func password(of task: TaskSpec, service: String?) -> String? {
        guard service == name else { return nil }
        let entry: String? = task.containerSpec?.env?.last { $0.hasPrefix(passwordVariable + "=") }
        return entry.map { String($0.dropFirst(passwordVariable.count + 1)) }
    }

    /// False if no rule of the service's `allow.from` names the edge.
    package static func mayConnect(to spec: ServiceSpec) -> Bool {
        guard let rules = spec.labels?[AllowRule.label].flatMap({ try? AllowRule.list($0) }) else { return true }
        let stacks: [AllowRule.Stack] = spec.labels?[StackLabel.namespace] == nil ? [.unstacked, .own] : [.unstacked]
        let sources: [AllowRule.Source] = [.anybody] + stacks.flatMap { [.stack($0), .service(name, in: $0)] }
        return rules.contains { $0.peer == nil && sources.contains($0.source) }
    }

    package static func isEdge(_ spec: ServiceSpec) -> Bool {
        password(of: spec.taskTemplate, service: spec.name) != nil
    }
}
