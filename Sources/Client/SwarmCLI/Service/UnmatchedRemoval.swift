import Compose
import SwarmCore

/// A value of a `--…-rm` flag that has removed nothing.
package struct UnmatchedRemoval: Sendable, Equatable, CustomStringConvertible {
    let flag: String
    let text: String
    /// What the flag could remove, each as the flag would name it.
    let existing: [String]

    /// A sentence about what a flag could remove.
    static func inventory(_ existing: some Sequence<String>) -> String {
        let names: [String] = Set(existing).sorted()
        guard !names.isEmpty else { return "There is nothing of that kind" }
        return "It can remove: " + WarningSummary.list(names, limit: 10).printable
    }

    package var description: String {
        "Warning: --\(flag) \(text.printable) matches nothing, so it has no effect. \(Self.inventory(existing))"
    }
}
