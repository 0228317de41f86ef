package import Reports
import SwarmCore

/// An explanation as `swarmctl explain` prints it. Every line is made printable, because any part can be users' text.
package struct ExplanationText {
    private static let indent = String(repeating: " ", count: 9)

    private let explanation: Explanation
    private let listsAll: Bool

    package init(_ explanation: Explanation, listsAll: Bool) {
        (self.explanation, self.listsAll) = (explanation, listsAll)
    }

    package var text: String {
        let id = explanation.kind == .task ? " (\(explanation.id))" : ""
        var lines = ["\(explanation.kind.rawValue) \(explanation.name)\(id): \(explanation.summary)"]
        if let verdict = explanation.verdict { lines.append("Verdict: \(verdict)") }
        for finding in explanation.findings {
            let label = finding.severity == .problem ? "PROBLEM" : finding.severity.rawValue
            let message: String = (finding.service.map { $0 + ": " } ?? "") + finding.message
            lines += ["", label + Self.indent.dropFirst(label.count) + message]
            lines += body(of: finding).map { Self.indent + $0 }
        }
        return lines.map { $0.printable + "\n" }.joined()
    }

    private func body(of finding: Explanation.Finding) -> [String] {
        var lines = finding.details
        if listsAll, finding.tasks.count > 1 {
            lines.append("Tasks:")
            lines += aligned(finding.tasks.map { ($0.name, $0.id + ($0.node.map { " on \($0)" } ?? "")) })
        }
        for group in finding.nodeGroups { lines += nodes(of: group, areNamed: finding.severity != .info || listsAll) }
        if let output = finding.output { lines += self.lines(of: output) }
        return lines + finding.remedies.map { "Remedy: \($0)" }
    }

    private func nodes(of group: Explanation.NodeGroup, areNamed: Bool) -> [String] {
        let (title, more) = (
            "\(group.count) node\(group.count == 1 ? "" : "s"): \(group.title)", group.count - group.nodes.count
        )
        guard areNamed else {
            let names = group.nodes.map(\.name).joined(separator: ", ") + (more > 0 ? ", ..." : "")
            return ["\(title) (\(names))"]
        }
        let rows = group.nodes.flatMap { node in
            let checks = node.checks.filter { listsAll || !$0.isPassed }
            return checks.enumerated().map { index, check in
                let verdict = listsAll ? (check.isPassed ? "ok    " : "FAILS ") : ""
                return (index == 0 ? node.name : "", verdict + check.detail)
            }
        }
        return [title] + aligned(rows) + (more > 0 ? ["  and \(more) more; --all lists them"] : [])
    }

    private func aligned(_ rows: [(String, String)]) -> [String] {
        let width = rows.map(\.0.printable.count).max() ?? 0
        return rows.map { "  " + $0 + String(repeating: " ", count: width - $0.printable.count + 2) + $1 }
    }

    private func lines(of output: Explanation.Output) -> [String] {
        var lines: [String] = []
        if !output.health.isEmpty { lines.append("Last health checks of \(output.task) on \(output.node):") }
        var previous = ""
        for result in output.health {
            let outcome = result.exitCode < 0 ? "did not finish" : "exit code \(result.exitCode)"
            let isRepeated = !previous.isEmpty && result.output == previous
            lines.append("  \(result.time.description.prefix(19))Z \(outcome)" + (isRepeated ? ", same output" : ""))
            if !isRepeated { lines += result.output.split(whereSeparator: \.isNewline).map { quoted(String($0)) } }
            previous = result.output
        }
        if !output.logs.isEmpty { lines.append("Last log lines of \(output.task) on \(output.node):") }
        return lines + output.logs.map { quoted($0.text) } + [output.note].compactMap(\.self)
    }

    /// The bar keeps a task's output from passing for a line of the explanation. A terminal's lines end with CR.
    private func quoted(_ line: String) -> String {
        "  | " + (line.last == "\r" ? String(line.dropLast()) : line).replacing("\t", with: "    ")
    }
}
