import Store
import SwarmCore
import SwarmModel

/// Holds a service to the network lists of its stack's policy.
struct CeilingCheck {
    let policy: EffectivePolicy
    let store: ObjectStore

    func violations(of spec: ServiceSpec) -> [Violation] {
        var found: [Violation] = []
        let stack: String? = stackName(in: spec.labels)
        guard policy.allowTo != nil || policy.allowFrom != nil else { return found }
        if let network = store.unfilteredNetwork(among: spec.allAttachments.compactMap(\.target)) {
            let lists: [(AdmissionRule, String, String?)] = [
                (.egress, "allow-to", policy.allowTo), (.allowFrom, "allow-from", policy.allowFrom),
            ]
            for (rule, flag, list) in lists where list != nil {
                // Lifting the list would free all the stack's other services too.
                found.append(
                    Violation(
                        rule, "joins \(network), where the policy's \(flag) is not enforced",
                        "use an overlay network, or move the service into a stack of its own without that list"))
            }
        }
        guard let text = policy.allowTo, let own = spec.options.allowTo else { return found }
        let ceiling: [EgressRule] = (try? EgressRule.list(text)) ?? []
        let blocked: [EgressRule] = own.filter { !$0.isWithin(ceiling) }
        for (index, rule) in blocked.enumerated() {
            // One command admits them all.
            let grant: PolicyRemedy? = index == 0 ? .allowing(blocked, beside: ceiling, for: stack) : nil
            let problem: String = "asks for \(rule), which the policy's allow-to blocks"
            found.append(Violation(.egress, problem, grant.advice(after: "narrow allow.to")))
        }
        return found
    }
}
