package import SwarmCore

/// The `policy set` that a message advises. It grants one stack what it was refused, and no other stack anything.
///
/// An admin may paste it unread, and the refused caller chose the names in it. So it never has `--default`, a pattern
/// that the caller made up, or a character that a shell would act on.
package struct PolicyRemedy: Sendable, Equatable {
    private let flag: String
    private let value: String
    private let stack: String?

    private init(_ flag: String, _ value: String, _ stack: String?) {
        // The default policy's name is no stack's, and neither is any other label that a policy cannot have.
        let isName: Bool = stack.map { (try? NameRule.checkService($0 + "_x")) != nil } ?? false
        (self.flag, self.value, self.stack) = (flag, value, isName ? stack : nil)
    }

    /// Nil if a policy would read the name as a pattern, or cannot hold it. A wildcard host is a name of its own.
    package static func sharing(_ kind: String, _ name: String, with stack: String?) -> PolicyRemedy? {
        let literal: Substring = kind == "host" ? name.trimmingPrefix("*.") : name[...]
        let marks: String = kind == "image" ? "-_./" : "-_."
        guard (1...255).contains(literal.utf8.count), literal.isAlphanumeric(or: marks) else { return nil }
        return PolicyRemedy("share", "\(kind):\(name)", stack)
    }

    /// The flag replaces the list, so the command repeats the present rules. Nil if the sum is too long for a list.
    package static func allowing(_ added: [EgressRule], beside present: [EgressRule], for stack: String?)
        -> PolicyRemedy?
    {
        let text: String = (present + added).map(\.description).joined(separator: ",")
        return (try? EgressRule.list(text)) == nil ? nil : PolicyRemedy("allow-to", text, stack)
    }

    package static func raisingPriority(to priority: Int, for stack: String?) -> PolicyRemedy {
        PolicyRemedy("max-priority", String(priority), stack)
    }

    package static func liftingPoolShares(for stack: String?) -> PolicyRemedy {
        PolicyRemedy("allow", "pool-share", stack)
    }

    package static func grantingMetadata(to stack: String?) -> PolicyRemedy { PolicyRemedy("metadata", "allow", stack) }

    /// To follow "or". Only the default policy covers a service outside stacks, and what it grants, all stacks get.
    package var advice: String {
        let word: String = value.contains(where: "*[".contains) ? "\"\(value)\"" : value
        let request: String = "ask an admin for `swarmctl policy set --\(flag) \(word) \(stack ?? "STACK")`"
        return stack == nil ? "put it into a stack and " + request : request
    }
}

extension PolicyRemedy? {
    /// What the caller can do alone, and then what an admin can, if anything.
    package func advice(after own: String) -> String { map { "\(own), or \($0.advice)" } ?? own }
}
