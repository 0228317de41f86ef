package import Store
import SwarmCore
package import SwarmModel

/// The services that reach a cloud's metadata service without a grant, because an earlier release has created them.
///
/// They keep that access, unless a caller with a stack limit can run code in them.
package struct MetadataExemptions {
    /// What the resources of tokens and of certificates' roles have in common.
    private struct Scope: Decodable {
        static let kinds = ["token", "certificate-role"]

        var role: Role?
        var stacks: [String]?
    }

    /// An identity provider's rules make such tokens.
    private struct Provider: Decodable {
        static let kind = "identity-provider"

        var rules: [Rule]

        enum CodingKeys: String, CodingKey { case rules = "Rules" }
    }

    private struct Rule: Decodable {
        var role: Role?
        var stacks: [String]?

        enum CodingKeys: String, CodingKey { case role = "Role", stacks = "Stacks" }
    }

    private let store: ObjectStore

    package init(_ store: ObjectStore) { self.store = store }

    /// Those whose networks and egress lists lead there.
    package var services: [Service] {
        store.services.sorted.filter { service in
            let lists = [service.spec.labels?[EgressRule.label], service.imposedRules?.allowTo].compactMap(\.self)
            return service.imposedRules?.closesMetadata == nil && !service.spec.isOneOff
                && store.hasFilteredEgress(service.spec) && lists.allSatisfy(MetadataService.isWithin(list:))
        }
    }

    func changes(for principal: Principal) -> [PendingChange] {
        let stacks = Set(services.compactMap { $0.spec.labels?[StackLabel.namespace] })
        guard !stacks.isEmpty else { return [] }
        return stacks.intersection(limitedStacks).filter { principal.covers(stack: $0) }.sorted().map { stack in
            PendingChange(
                subject: "stack \(stack)", text: "stack \(stack) can no longer reach a cloud's metadata service",
                remedy: "if it needs the machine's role, \(PolicyRemedy.grantingMetadata(to: stack).advice)")
        }
    }

    func end(in draft: inout StoreDraft) {
        let stacks = limitedStacks
        for var service in draft.store.services.sorted where service.imposedRules?.closesMetadata == nil {
            guard service.spec.labels?[StackLabel.namespace].map(stacks.contains) == true else { continue }
            service.editImposedRules { $0.closesMetadata = true }
            draft.put(.service(service))
        }
    }

    private var limitedStacks: Set<String> {
        var scopes = Scope.kinds.flatMap { payloads(Scope.self, ofKind: $0) }
        scopes += payloads(Provider.self, ofKind: Provider.kind).flatMap(\.rules).map {
            Scope(role: $0.role, stacks: $0.stacks)
        }
        var stacks: Set<String> = []
        store.services.forEach { service in
            scopes.append(Scope(role: service.spec.options.apiRole, stacks: service.spec.options.apiStacks))
            // Only a limited caller's write gives it that rule. That caller's token may be gone.
            if let stack = service.imageRule?.stack { stacks.insert(stack) }
        }
        return stacks.union(scopes.filter { $0.role ?? .viewer > .viewer }.flatMap { $0.stacks ?? [] })
    }

    private func payloads<Payload: Decodable>(_ type: Payload.Type, ofKind kind: String) -> [Payload] {
        store.resources(ofKind: kind).compactMap { try? Packed.decode(type, from: $0.spec.payload.bytes) }
    }
}
