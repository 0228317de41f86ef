import Compose
import SwarmCore
import SwarmModel

/// Warns of the labels of a command line that were meant to be options, and have no effect.
enum StrayLabels {
    /// `suffix` is that of the flags' names: `-add` for an update.
    static func warn(_ invocation: Invocation, suffix: String) {
        let lines: [String] = warnings(
            labels: invocation.list("label" + suffix), containerLabels: invocation.list("container-label" + suffix))
        for line in lines { invocation.console.complain(line) }
    }

    /// The daemon refuses an unknown label with the right prefix, and a container's label that is exactly an option.
    static func warnings(labels: [String], containerLabels: [String]) -> [String] {
        let misspelt: String? = warning(labels, "the label", remedy: "write") {
            !$0.hasPrefix(ServiceOptionTable.prefix)
        }
        let misplaced: String? = warning(containerLabels, "the container label", remedy: "give the service the label") {
            ServiceOptionTable.row(label: $0) == nil
        }
        return [misspelt, misplaced].compactMap { $0 }
    }

    private static func warning(
        _ pairs: [String], _ noun: String, remedy: String, where isAccepted: (String) -> Bool
    ) -> String? {
        let keys: [String] = pairs.map { String($0.prefix { $0 != "=" }) }.filter(isAccepted)
        let strays: [String] = keys.filter { OptionSpelling.label(meantBy: $0) != nil }
        guard let first = strays.first, let label = OptionSpelling.label(meantBy: first) else { return nil }
        let also: String = strays.count > 1 ? " (also \(WarningSummary.list(Array(strays.dropFirst()))))" : ""
        return "Warning: \(noun) \(first) has no effect: \(remedy) \(label)\(also)".printable
    }
}
