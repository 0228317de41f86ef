package import SwarmCore

/// The result of admission for one object.
package struct Verdict: Sendable {
    /// The most violations that a message lists.
    package static let maximumListed = 100

    /// As in `service shop_web`.
    package let subject: String
    package var refusals: [Violation] = []
    package var warnings: [Violation] = []

    init(subject: String) { self.subject = subject }

    /// The error that lists the refusals; nil if the object is admitted.
    package var error: SwarmError? {
        guard !refusals.isEmpty else { return nil }
        let lines = ["\(subject) violates the admission policy:"] + Self.listed(refusals).map { "  " + $0 }
        return SwarmError(.permissionDenied, lines.joined(separator: "\n"))
    }

    /// The broken rules in one line, for the audit log; nil if the object is admitted.
    package var summary: String? {
        guard !refusals.isEmpty else { return nil }
        return "\(subject) violates \(Set(refusals.map(\.rule.rawValue)).sorted().joined(separator: ", "))"
    }

    package var warningLines: [String] { Self.listed(warnings).map { "admission warning: \(subject) \($0)" } }

    /// The verdict for a ``ReturnToRunningTasks``.
    package var asWarnings: Verdict {
        var verdict = Verdict(subject: subject)
        verdict.warnings = warnings + refusals
        return verdict
    }

    /// Files a violation under refusals or warnings. Without a mode, its rule does not apply.
    mutating func add(_ violation: Violation, _ mode: AdmissionMode?) {
        switch mode {
        case .enforce: refusals.append(violation)
        case .warn: warnings.append(violation)
        case nil: break
        }
    }

    private static func listed(_ violations: [Violation]) -> [String] {
        let lines = violations.withoutRepeats.map(\.description)
        guard lines.count > maximumListed else { return lines }
        return lines.prefix(maximumListed) + ["and \(lines.count - maximumListed) more"]
    }
}
