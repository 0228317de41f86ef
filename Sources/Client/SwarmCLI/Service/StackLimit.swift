import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// The caller's limit to stacks, which explains an object that it cannot find.
///
/// Such a caller gets the same answer for a hidden object as for an absent one, so the words must be true of both.
struct StackLimit: Sendable {
    let stacks: [String]

    /// Nil for a caller without a limit, and for Docker Engine.
    static func of(_ client: EngineClient) async -> StackLimit? {
        guard case .array(let stacks)? = (try? await client.json("/swarmd/whoami"))?["Stacks"] else { return nil }
        return StackLimit(stacks: stacks.compactMap(\.text))
    }

    /// `stack` is the one that is to use the object.
    func explanation(of kind: StackPlan.Kind, _ name: String, for stack: String?) -> String {
        let limit: String = "stack\(stacks.count == 1 ? "" : "s") \(WarningSummary.list(stacks))"
        let owner: String? = owner(stack)
        let cause: String =
            "\(kind.rawValue) \(name) does not exist, or is hidden from you: your access is limited to \(limit), so "
            + "you see only what is labelled for \(stacks.count == 1 ? "it" : "them") or shared by a policy."
        let label: String = "--label \(StackLabel.namespace)=\(owner ?? "STACK")"
        let prefix: String = "\(owner ?? "STACK")_"
        let create: String =
            name.hasPrefix(prefix)
            ? "create it with `\(label)`"
            : "an admin must also create it, or you create one whose name begins with \(prefix), with `\(label)`"
        let sharing: String = sharing(kind, name, for: stack).map { " \($0)" } ?? ""
        return "\(cause)\(sharing) If it does not exist, \(create).".printable
    }

    /// Nil if no policy can have that name.
    func sharing(_ kind: StackPlan.Kind, _ name: String, for stack: String?) -> String? {
        PolicyRemedy.sharing(kind.rawValue, name, with: owner(stack)).map { "If it exists, \($0.advice)." }
    }

    private func owner(_ stack: String?) -> String? {
        stack.flatMap { stacks.contains($0) ? $0 : nil } ?? (stacks.count == 1 ? stacks[0] : nil)
    }
}
