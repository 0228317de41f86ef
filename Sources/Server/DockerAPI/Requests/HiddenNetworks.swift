import Admission
import Store
package import SwarmCore
package import SwarmModel
import SwarmNode

extension Visibility {
    /// Refuses the networks that a limited caller cannot see, in the same words whether they exist or not.
    ///
    /// The leader would report an absent network as not found, and another stack's as a violation.
    package func requireNetworks(of spec: ServiceSpec, replacing old: ServiceSpec?) throws(SwarmError) {
        guard principal.isLimited else { return }
        let stack: String? = spec.labels?[StackLabel.namespace].flatMap { principal.covers(stack: $0) ? $0 : nil }
        // The leader refuses a new service for its label before it looks at a network.
        guard stack != nil || old != nil else { return }
        let rule: OwnershipRule = OwnershipRule(stack: stack, in: store)
        let (isVisible, attached): ((Network) -> Bool, Set<String>) = (networkFilter, Set(old?.networkTargets ?? []))
        for target in spec.networkTargets where PredefinedNetwork.name(target) == nil {
            let network: Network? = store.networks[target] ?? store.networks.named(target)
            if let network, isVisible(network) || attached.contains(network.id) { continue }
            if rule.allows(.network, network?.spec.name ?? target, heldBy: .other) { continue }
            let remedy: String = PolicyRemedy.sharing("network", target, with: stack).advice(after: "create your own")
            throw SwarmError(
                .permissionDenied,
                "service \(spec.name) violates the admission policy:\n  [ownership] uses network "
                    + "\(String(target.prefix(255)).debugDescription), which does not exist or is not part of "
                    + "\(stack.map { "stack \($0)" } ?? "your stacks"): \(remedy)")
        }
    }
}

extension ServiceSpec {
    var networkTargets: [String] { ((taskTemplate.networks ?? []) + (networks ?? [])).compactMap(\.target) }
}
