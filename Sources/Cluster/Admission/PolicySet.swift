package import Store
package import SwarmCore
package import SwarmModel

/// The policies of a swarm.
package struct PolicySet: Sendable {
    private let store: ObjectStore

    package init(_ store: ObjectStore) { self.store = store }

    /// The policy in force for a stack. Nil stands for the services outside stacks.
    package func policy(of stack: String?) -> EffectivePolicy {
        let own = stack == StackPolicy.defaultName ? nil : stack.flatMap(stored)
        return EffectivePolicy(own: own, default: stored(StackPolicy.defaultName))
    }

    /// Gives the service the lists of its stack.
    package func imposeRules(on service: inout Service) {
        let policy: EffectivePolicy = policy(of: stackName(in: service.spec.labels))
        let allowTo: String? = service.imposedRules?.egressQuarantine == nil ? policy.allowTo : EgressRule.nobody
        let hasList: Bool = allowTo != nil || service.spec.labels?[EgressRule.label] != nil
        service.editImposedRules { rules in
            if rules.allowTo != allowTo { rules.limitsFailover = true }
            if !hasList { rules.limitsFailover = nil }
            (rules.allowFrom, rules.allowTo) = (policy.allowFrom, allowTo)
            if policy.metadata != nil || rules.closesMetadata != nil {
                rules.closesMetadata = policy.metadata != .allow
            }
        }
    }

    /// What the own policies of all other stacks share with them.
    func grants(exceptTo stack: String?) -> [String] {
        store.resources(ofKind: StackPolicy.kind).map(\.spec.name)
            .filter { $0 != stack && $0 != StackPolicy.defaultName }.flatMap { stored($0)?.shared ?? [] }
    }

    /// The policy stored under exactly this name. One that cannot be decoded counts as the strictest.
    package func stored(_ name: String) -> StackPolicy? {
        guard let resource = store.resource(ofKind: StackPolicy.kind, named: name), resource.spec.name == name else {
            return nil
        }
        return (try? resource.spec.payload(as: StackPolicy.self)) ?? StackPolicy(level: .restricted)
    }
}

/// A stack's own policy, completed from the swarm's default.
package struct EffectivePolicy: Sendable {
    /// Nil if neither policy has a level.
    package let level: AdmissionLevel?
    package let mode: AdmissionMode
    package let nanoCPUs: Int64?
    package let memoryBytes: Int64?
    package let allowFrom: String?
    package let allowTo: String?
    /// Nil if neither policy decides. An egress list that names the service's address allows it.
    package let metadata: MetadataService.Access?
    package let weight: Int
    package let maxPriority: Int?
    private let own: StackPolicy?
    private let allowed: [AdmissionRule]
    private let shared: [String]

    init(own: StackPolicy?, default inherited: StackPolicy?) {
        self.own = own
        level = own?.level ?? inherited?.level
        mode = own?.mode ?? (own?.level == nil ? inherited?.mode : nil) ?? .enforce
        nanoCPUs = own?.nanoCPUs ?? inherited?.nanoCPUs
        memoryBytes = own?.memoryBytes ?? inherited?.memoryBytes
        allowFrom = (own?.allowFrom ?? inherited?.allowFrom).flatMap { $0 == StackPolicy.unrestricted ? nil : $0 }
        allowTo = (own?.allowTo ?? inherited?.allowTo).flatMap { $0 == StackPolicy.unrestricted ? nil : $0 }
        let listed: MetadataService.Access? = allowTo.map(MetadataService.isNamed(inList:)) == true ? .allow : nil
        metadata =
            own?.metadata ?? (own?.allowTo == nil ? inherited?.metadata ?? listed : listed ?? inherited?.metadata)
        weight = own?.weight ?? inherited?.weight ?? 1
        maxPriority = own?.maxPriority ?? inherited?.maxPriority
        allowed = (own?.allowed ?? []) + (inherited?.allowed ?? [])
        shared = (own?.shared ?? []) + (inherited?.shared ?? [])
    }

    /// What a violation of the rule leads to; nil if the rule does not apply.
    ///
    /// A caller that is limited to stacks is held to `baseline`. Only the stack's own policy can lift that, by the
    /// level `privileged` or by an exemption. The default policy and the mode `warn` cannot.
    package func mode(of rule: AdmissionRule, isCallerLimited: Bool) -> AdmissionMode? {
        let level = level ?? .privileged
        switch rule.group {
        case .always: return .enforce
        case .isolation: return isCallerLimited ? .enforce : level >= .baseline ? mode : nil
        case .level(let first):
            let isLifted = own?.level == .privileged || own?.allowed?.contains(where: rule.isCovered) == true
            if isCallerLimited, first == .baseline, !isLifted { return .enforce }
            return level >= first && !allowed.contains(where: rule.isCovered) ? mode : nil
        }
    }

    /// The level that is enforced, apart from exemptions.
    func enforcedLevel(isCallerLimited: Bool) -> AdmissionLevel {
        let floor: AdmissionLevel = isCallerLimited && own?.level != .privileged ? .baseline : .privileged
        return max(floor, mode == .enforce ? level ?? .privileged : .privileged)
    }

    package func shares(_ kind: SharedKind, _ name: String) -> Bool {
        sharedNames(kind).contains { kind.matches(name, pattern: $0) }
    }

    func sharedNames(_ kind: SharedKind) -> [String] { kind.patterns(in: shared) }
}

/// The stack that an object with these labels belongs to.
func stackName(in labels: [String: String]?) -> String? {
    labels?[StackLabel.namespace].flatMap { $0.isEmpty ? nil : $0 }
}
