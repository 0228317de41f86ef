import Admission
package import Store
import SwarmCore
package import SwarmModel

extension ControlRequest {
    /// The features above the base level that this request uses. To gate a feature, return it here.
    ///
    /// The receiving node and the leader both refuse the request until every node supports them. The leader records
    /// their first use, and from then on the swarm admits no node of a lower level.
    package func requiredFeatures(in store: ObjectStore) -> [Feature] {
        switch self {
        case .createService(let spec, _): spec.requiredFeatures(replacing: nil, in: store)
        case .updateService(let id, _, let spec, let options):
            (options.rollback ? store.services[id]?.previousSpec : spec)?
                .requiredFeatures(replacing: store.services[id]?.spec, in: store) ?? []
        case .createNetwork(let spec) where spec.isEncrypted: [Feature("an encrypted network", level: .security)]
        case .createNetwork(let spec) where spec.isDualStack: [Feature("a network with IPv6", level: .balancing)]
        case .resource(let request): [(try? LeaderCommand(self))?.feature ?? request.feature]
        case .updateSecret(_, _, let spec) where spec.isRotation: [SecretRotation.feature]
        case .updateSwarm(_, let spec, _):
            LogDriverCheck.features(
                of: spec.taskDefaults?.logDriver, replacing: store.cluster?.spec.taskDefaults?.logDriver)
        default: []
        }
    }
}

extension ResourceRequest {
    /// Kinds that restrict access. An older manager would store them without enforcing them.
    private static let securityKinds: Set<String> = [
        "token", "certificate-role", "stack-policy", "image-policy", "quarantine",
    ]

    /// With the names that errors give them. An older leader would store these kinds and do nothing else.
    private static let automationKinds: [String: String] = [
        "peer": "cluster peering", "peer-cross-signature": "cluster peering", PlacementRequest.kind: "moving tasks",
        JobCommand.kind: "a scheduled job", ScalingStep.kind: "autoscaling", PersistOption.kind: "a persisted file",
    ]

    fileprivate var feature: Feature {
        let kind: String = kind.lowercased()
        if ["token", "certificate-role", "identity-provider"].contains(kind), grantsAlerter { return .alerterRole }
        if kind == "edge" || kind.hasPrefix("edge-") { return Feature("the edge", level: .teams) }
        if kind == StackPolicy.kind, let policy,
            policy.allowFrom ?? policy.allowTo != nil || policy.weight ?? policy.maxPriority != nil
        {
            return Feature("a policy with a network list, a weight or a priority", level: .sharing)
        }
        if kind == StackPolicy.kind, policy?.allowed?.contains(.edgeRoute) == true {
            return Feature("the rule \(AdmissionRule.edgeRoute.rawValue)", level: .teams)
        }
        if kind == VolumeCommand.kind { return Feature("tracking volumes", level: .volumes) }
        if kind == "identity-provider" { return Feature("an identity provider", level: .teams) }
        if kind == ServiceIdentity.keysKind { return Feature("an identity for services", level: .mesh) }
        if kind == BackupTarget.kind { return Feature("a backup target", level: .volumes) }
        if let name = Self.automationKinds[kind] { return Feature(name, level: .automation) }
        // An older leader would ignore these grants.
        if kind == StackPolicy.kind,
            let entry = policy?.shared?.first(where: { ["host:", "port:", "image:"].contains(where: $0.hasPrefix) })
        {
            return Feature("sharing \(entry)", level: .teams)
        }
        // An older manager could not read this policy, and would enforce `restricted` instead.
        if kind == StackPolicy.kind, let rule = policy?.allowed?.first(where: { $0 == .logSize || $0 == .poolShare }) {
            return Feature("the rule \(rule.rawValue)", level: .teams)
        }
        if kind == StackPolicy.kind, policy?.allowed?.contains(.metricsQuery) == true {
            return Feature("the rule \(AdmissionRule.metricsQuery.rawValue)", level: .automation)
        }
        if kind == StackPolicy.kind, policy?.allowed?.contains(.cdiDevices) == true {
            return Feature("the rule \(AdmissionRule.cdiDevices.rawValue)", level: .devices)
        }
        return Feature(subject, level: Self.securityKinds.contains(kind) ? .security : .extensions)
    }

    private var grantsAlerter: Bool {
        switch self {
        case .create(let spec), .update(_, _, let spec):
            (try? spec.payload.decode(GrantedRoles.self).value.all.contains(.alerter)) == true
        case .remove: false
        }
    }

    private var policy: StackPolicy? {
        switch self {
        case .create(let spec), .update(_, _, let spec): try? spec.payload(as: StackPolicy.self)
        case .remove: nil
        }
    }
}

/// The roles in a token, a certificate's entry or an identity provider, whose own types are in `DockerAPI`.
private struct GrantedRoles: Codable {
    struct Rule: Codable {
        var role: Role

        enum CodingKeys: String, CodingKey { case role = "Role" }
    }

    var role: Role?
    var rules: [Rule]?

    var all: [Role] { role.map { [$0] } ?? rules?.map(\.role) ?? [] }

    enum CodingKeys: String, CodingKey { case role, rules = "Rules" }
}

extension Feature {
    fileprivate static var alerterRole: Feature { Feature("the role alerter", level: .operations) }
}

extension ServiceSpec {
    /// Also those that depend on what the nodes offer.
    fileprivate func requiredFeatures(replacing old: ServiceSpec?, in store: ObjectStore) -> [Feature] {
        let known: [String: Int64] = old?.taskTemplate.reservedResources.genericCounts ?? [:]
        let kinds: [String] = taskTemplate.reservedResources.genericCounts.keys.sorted().filter { kind in
            known[kind] == nil && store.nodes.count { $0.description.offersDevices(ofKind: kind) } > 0
        }
        return requiredFeatures(replacing: old) + kinds.map { Feature("the CDI devices \($0)", level: .devices) }
            + LogDriverCheck.features(of: taskTemplate.logDriver, replacing: old?.taskTemplate.logDriver)
    }

    /// Labels that the stored service has already do not count, so it can be updated during an upgrade.
    package func requiredFeatures(replacing old: ServiceSpec?) -> [Feature] {
        (labels ?? [:]).filter { old?.labels?[$0.key] != $0.value }.keys.sorted().compactMap { key in
            if key == AllowRule.label, labels?[key]?.contains("@") == true {
                return Feature("a peer in the label \(key)", level: .automation)
            }
            if key == ServiceOptionTable.prefix + "api.role", options.apiRole == .alerter { return .alerterRole }
            return ServiceOptionTable.row(label: key).map { Feature("the label \(key)", level: $0.level) }
        }
    }
}
