import SwarmCore

/// A value of a `--…-rm` flag that has removed nothing.
package struct UnmatchedRemoval: Sendable, Equatable, CustomStringConvertible {
    private static let maximumNames: Int = 10

    let flag: String
    let text: String
    /// What the flag could remove, each as the flag would name it.
    let existing: [String]

    /// A sentence about what a flag could remove.
    static func inventory(_ existing: some Sequence<String>) -> String {
        let names: [String] = Set(existing).sorted()
        let rest: Int = names.count - maximumNames
        guard !names.isEmpty else { return "There is nothing of that kind" }
        return "It can remove: " + names.prefix(maximumNames).map(\.printable).joined(separator: ", ")
            + (rest > 0 ? " and \(rest) more" : "")
    }

    package var description: String {
        "Warning: --\(flag) \(text.printable) matches nothing, so it has no effect. \(Self.inventory(existing))"
    }
}
