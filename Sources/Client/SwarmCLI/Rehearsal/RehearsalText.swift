package import APITypes
import SwarmCore
import SwarmModel

/// A rehearsal's report as lines for people, the gravest first.
package enum RehearsalText {
    package static func lines(of report: RehearsalReport) -> [String] {
        var lines: [String] = findings(of: report, RehearsalReport.Severity.allCases)
        if let reason = report.incomplete {
            lines.append("The rehearsal is incomplete, so there may be more: \(reason.printable)")
        } else if report.isSafe {
            lines.append("The rehearsal found no harm to a working service or its data.")
        }
        return lines + report.assumptions.map { "Assumed: " + $0.printable }
            + ["A rehearsal cannot know whether new tasks will start and stay healthy."]
    }

    package static func findings(of report: RehearsalReport, _ severities: [RehearsalReport.Severity]) -> [String] {
        severities.flatMap { report.findings($0) }.map(line)
    }

    /// Says what would become of the data in each mount.
    static func table(_ mounts: [MountVerdict]) -> [String] {
        let rows: [[String]] = mounts.map {
            [$0.service, $0.path, $0.source.isEmpty ? "(\($0.kind.rawValue))" : $0.source, $0.fate.text, $0.backupText]
        }
        guard !rows.isEmpty else { return [] }
        let table = Table([["SERVICE", "MOUNT", "SOURCE", "DATA", "BACKUP"]] + rows.map { $0.map(\.printable) })
        return table.text.split(separator: "\n").map(String.init)
    }

    /// Further lines of the text are indented, so that none passes for a finding.
    package static func line(_ finding: RehearsalReport.Finding) -> String {
        let label: String =
            switch finding.severity {
            case .refusal: "Refused"
            case .harm: "Harm"
            case .warning: "Warning"
            case .note: "Note"
            }
        let lines: [String] = finding.text.split(separator: "\n").map { String($0).trimmed.printable }
        return "\(label): " + lines.joined(separator: "\n  ")
    }
}
