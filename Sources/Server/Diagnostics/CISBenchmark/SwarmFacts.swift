package import Reports
package import SwarmCore
package import SwarmModel

/// The settings that only a node itself knows. The names of the properties are part of the peer protocol.
package struct NodeSettings: Sendable, Equatable, Codable {
    /// What a service's image sets unless the service overrides it.
    package struct ImageDefaults: Sendable, Equatable, Codable {
        package var user: String
        package var hasHealthCheck: Bool

        package init(user: String, hasHealthCheck: Bool) { (self.user, self.hasHealthCheck) = (user, hasHealthCheck) }
    }

    /// Addresses without their ports.
    package var listenHost: String
    package var advertiseHost: String
    package var dataPathHost: String
    package var hasAppArmor: Bool
    /// By service ID, for the tasks that run on the node.
    package var images: [ObjectID: ImageDefaults] = [:]

    package init(listenHost: String, advertiseHost: String, dataPathHost: String, hasAppArmor: Bool) {
        (self.listenHost, self.advertiseHost) = (listenHost, advertiseHost)
        (self.dataPathHost, self.hasAppArmor) = (dataPathHost, hasAppArmor)
    }
}

/// The input of the benchmark's checks.
package struct SwarmFacts: Sendable {
    package var spec = ClusterSpec()
    package var nodes: [Node] = []
    package var networks: [Network] = []
    package var services: [Service] = []
    package var secretCount = 0
    /// By node ID. A node that did not respond is missing.
    package var settings: [ObjectID: NodeSettings] = [:]
    /// The services whose image policy requires a signature.
    package var servicesNeedingSignatures: Set<ObjectID> = []
    /// When the root CA's certificate became valid.
    package var rootCreatedAt: Timestamp?

    package init() {}

    /// The swarm's section first, and then the services.
    package var findings: [CISFinding] { SwarmChecks(facts: self).findings + ServiceChecks(self).findings }

    /// The services that have containers, or will have them.
    var activeServices: [Service] {
        services.filter { $0.spec.taskTemplate.containerSpec != nil && $0.spec.mode.replicated?.replicas != 0 }
    }

    func nodeNames(where condition: (NodeSettings?) -> Bool) -> [String] {
        nodes.filter { condition(settings[$0.id]) }.map { $0.description.hostname ?? $0.id }
    }
}

extension CISFinding {
    /// A message names this many objects. The JSON has all of them.
    private static let maximumNames = 8

    static func ok(_ check: String, _ message: String) -> CISFinding { CISFinding(check, .ok, message, remedy: nil) }

    /// Returns nil if there are no objects.
    static func listing(
        _ objects: [String], _ check: String, _ status: Status, _ message: String, remedy: String
    ) -> CISFinding? {
        guard !objects.isEmpty else { return nil }
        let names = objects.sorted()
        let more = names.count > maximumNames ? " and \(names.count - maximumNames) more" : ""
        return CISFinding(
            check, status, "\(message): \(names.prefix(maximumNames).joined(separator: ", "))\(more)", remedy: remedy,
            objects: names)
    }
}

extension [CISFinding?] {
    /// The findings that exist or, if there are none, one that reports success.
    func orOK(_ check: String, _ message: String) -> [CISFinding] {
        let found = compactMap(\.self)
        return found.isEmpty ? [.ok(check, message)] : found
    }
}
