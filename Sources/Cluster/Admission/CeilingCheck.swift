import Store
import SwarmCore
import SwarmModel

/// Holds a service to the network lists of its stack's policy.
struct CeilingCheck {
    let policy: EffectivePolicy
    let store: ObjectStore

    func violations(of spec: ServiceSpec) -> [Violation] {
        var found: [Violation] = []
        guard policy.allowTo != nil || policy.allowFrom != nil else { return found }
        if let network = store.unfilteredNetwork(among: spec.allAttachments.compactMap(\.target)) {
            let lists: [(AdmissionRule, String, String?)] = [
                (.egress, "allow-to", policy.allowTo), (.allowFrom, "allow-from", policy.allowFrom),
            ]
            for (rule, flag, list) in lists where list != nil {
                found.append(
                    Violation(
                        rule, "joins \(network), where the policy's \(flag) is not enforced",
                        "use an overlay network, or ask an admin for `policy set --\(flag) any`"))
            }
        }
        guard let text = policy.allowTo, let own = spec.options.allowTo else { return found }
        let ceiling: [EgressRule] = (try? EgressRule.list(text)) ?? []
        return found
            + own.filter { !$0.isWithin(ceiling) }.map {
                Violation(
                    .egress, "asks for \($0), which the policy's allow-to blocks",
                    "narrow allow.to, or ask an admin for `policy set --allow-to`")
            }
    }
}
