package import Store
import SwarmModel

/// Decides whether a stack may use a name that all stacks draw from. The first of these that applies counts:
///
/// 1. A stack may use a name that it holds already, or that its own policy grants.
/// 2. It may not use a host name or a port that the policy of another stack grants.
/// 3. It may use a name that the default policy grants.
/// 4. It may not use a name that another stack holds.
///
/// The caller finds the holders. The rule never learns their names, so no refusal can reveal them.
package final class OwnershipRule {
    /// Who has a name now, as the asking stack sees it.
    package enum Holder: Sendable {
        case nobody
        /// The asking stack, alone or beside others.
        case own
        case other
    }

    /// Nil for the services outside stacks, which count as one more stack.
    package let stack: String?
    private let policies: PolicySet
    private lazy var ownGrants: [String] = stack.flatMap(policies.stored)?.shared ?? []
    private lazy var defaultGrants: [String] = policies.stored(StackPolicy.defaultName)?.shared ?? []
    private var reservations: [SharedKind: [String]] = [:]

    /// Keep the rule for all names of a request, because it decodes each policy once.
    package init(stack: String?, in store: ObjectStore) { (self.stack, policies) = (stack, PolicySet(store)) }

    /// The holder of a name that these stacks use now.
    package func holder(among stacks: [String?]) -> Holder {
        stacks.isEmpty ? .nobody : stacks.contains(stack) ? .own : .other
    }

    /// `kind` is nil for names that no policy can grant.
    package func allows(_ kind: SharedKind?, _ name: String, heldBy holder: Holder) -> Bool {
        guard let kind, holder != .own else { return holder != .other }
        func isGranted(by entries: [String]) -> Bool {
            kind.patterns(in: entries).contains { kind.matches(name, pattern: $0) }
        }
        if isGranted(by: ownGrants) { return true }
        return !isReserved(kind, name) && (holder == .nobody || isGranted(by: defaultGrants))
    }

    /// Returns nil if the stack may use the name.
    package func violation(_ kind: SharedKind, _ name: String, heldBy holder: Holder) -> Violation? {
        allows(kind, name, heldBy: holder) ? nil : refusal(kind, name)
    }

    /// For names that no policy can grant. `noun` says what the name is, as in `the router`.
    package func violation(noun: String, _ name: String, heldBy holder: Holder) -> Violation? {
        guard !allows(nil, name, heldBy: holder) else { return nil }
        return Violation(.ownership, problem(noun, name), "choose another name")
    }

    /// The name must be one that the caller wrote.
    func refusal(_ kind: SharedKind, _ name: String) -> Violation {
        Violation(.ownership, problem(kind.rawValue, name), remedy(kind, name))
    }

    func remedy(_ kind: SharedKind, _ name: String) -> String {
        PolicyRemedy.sharing(kind.rawValue, name, with: stack)?.advice ?? "use another name"
    }

    private func problem(_ noun: String, _ name: String) -> String {
        "uses \(noun) \(quoted(name)), which " + (stack.map { "is not part of stack \($0)" } ?? "belongs to a stack")
    }

    /// A wildcard host name is also reserved if it covers a reserved one.
    private func isReserved(_ kind: SharedKind, _ name: String) -> Bool {
        guard kind.isReservedByGrant else { return false }
        let patterns = reservations[kind] ?? kind.patterns(in: policies.grants(exceptTo: stack))
        reservations[kind] = patterns
        return patterns.contains {
            kind.matches(name, pattern: $0) || name.hasPrefix("*") && kind.matches($0, pattern: name)
        }
    }
}
