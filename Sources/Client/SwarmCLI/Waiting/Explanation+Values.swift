import Reports
import SwarmModel

extension Explanation {
    /// A failed wait ends up in a pipeline's log, so the tasks' values are hidden in their errors and output.
    mutating func hideValues(of tasks: [TaskSpec]) {
        func shown(_ text: String) -> String { Redaction.error(text, of: tasks) }
        findings = findings.map { finding in
            var shownFinding = finding
            shownFinding.details = finding.details.map(shown)
            if finding.reason == "update-paused" { shownFinding.message = shown(finding.message) }
            for (index, result) in (finding.output?.health ?? []).enumerated() {
                shownFinding.output?.health[index].output = shown(result.output)
            }
            for (index, entry) in (finding.output?.logs ?? []).enumerated() {
                shownFinding.output?.logs[index].text = shown(entry.text)
            }
            return shownFinding
        }
    }
}
