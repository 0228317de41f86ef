package import SwarmCore

/// The rules of a service that are not in its spec. The leader keeps them current, also in the live tasks.
///
/// Nodes of release 0.5 exempt a service that lacks ``closesIngress`` or ``checksCallers``. From feature level 18 on,
/// every service that they concern has them.
package struct ImposedRules: Sendable, Hashable, Codable {
    /// The kind of the resources that they come from.
    package static let policyKind: String = "stack-policy"

    /// The stack's list for services without `allow.from`.
    package var allowFrom: String?
    /// The stack's egress list, which applies beside the service's own.
    package var allowTo: String?
    /// True if `ingress` gives no egress to a task whose own networks are all internal.
    package var closesIngress: Bool?
    /// True if its `failover` checks every caller's egress lists.
    package var checksCallers: Bool?
    /// True if its egress lists apply also to a `failover` without ``checksCallers``.
    package var limitsFailover: Bool?
    /// True if its certificates lack the name without the stack's prefix, which could be another service's.
    package var omitsShortName: Bool?
    /// False if a policy grants it a cloud's metadata service. Nil if it has kept that access from an earlier release.
    package var closesMetadata: Bool?
    /// While it lasts, ``allowTo`` is `none`. It is not in the spec, so that no deployment or rollback ends it.
    package var egressQuarantine: Quarantine?

    package init() {}

    enum CodingKeys: String, CodingKey {
        case allowFrom = "AllowFrom"
        case allowTo = "AllowTo"
        case closesIngress = "ClosesIngress"
        case checksCallers = "ChecksCallers"
        case limitsFailover = "LimitsFailover"
        case omitsShortName = "OmitsShortName"
        case closesMetadata = "ClosesMetadata"
        case egressQuarantine = "EgressQuarantine"
    }
}

extension EgressRule {
    package static let label: String = ServiceOptionTable.prefix + "allow.to"
}

extension Service {
    /// The spec's labels, with the stack's `allow.from` if it has none of its own.
    package var enforcedLabels: [String: String]? { imposedRules?.completing(spec.labels) ?? spec.labels }

    /// Stores no rules if they are empty.
    package mutating func editImposedRules(_ edit: (inout ImposedRules) -> Void) {
        var rules: ImposedRules = imposedRules ?? ImposedRules()
        edit(&rules)
        imposedRules = rules == ImposedRules() ? nil : rules
    }
}

extension SwarmTask {
    package var enforcedLabels: [String: String]? { imposedRules?.completing(serviceLabels) ?? serviceLabels }

    /// The task's own egress list; nil if it has none.
    package var egressList: String? {
        if let own = serviceLabels?[EgressRule.label] { return own }
        guard imposedRules?.closesIngress == true else { return nil }
        let own: [NetworkSpec] = (networksAttachments ?? []).map(\.network.spec).filter { $0.ingress != true }
        return !own.isEmpty && own.allSatisfy { $0.isInternal == true } ? EgressRule.nobody : nil
    }
}

extension ImposedRules {
    fileprivate func completing(_ labels: [String: String]?) -> [String: String]? {
        allowFrom.map { [AllowRule.label: $0].merging(labels ?? [:]) { _, own in own } }
    }
}
