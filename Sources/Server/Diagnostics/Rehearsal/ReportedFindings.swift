package import APITypes
package import Admission

extension RehearsalReport {
    /// Adds what was found after the rehearsal had ended. A full report still takes refusals.
    package mutating func add(_ later: [ChangeFinding]) {
        var all: [Finding] = findings
        for finding in later where finding.severity == .refusal || all.count < Rehearsal.maximumFindings {
            all.append(Finding(finding))
        }
        findings = Severity.allCases.flatMap { severity in all.filter { $0.severity == severity } }
    }
}

extension RehearsalReport.Finding {
    init(_ finding: ChangeFinding) {
        let severity: RehearsalReport.Severity =
            switch finding.severity {
            case .refusal: .refusal
            case .harm: .harm
            case .warning: .warning
            case .note: .note
            }
        self.init(severity, Self.kind(of: finding), services: finding.services, finding.sentence)
        needsConsent = finding.needsConsent
        code = RehearsalReport.Kind(rawValue: finding.code.rawValue)
        subject = finding.subject.description
        remedy = finding.remedy
    }

    /// A deployment prints no warning of the kind `write` beforehand, because its writes return those.
    private static func kind(of finding: ChangeFinding) -> RehearsalReport.Kind {
        switch finding.code {
        case .prune: .prune
        case .stop: .outage
        case .admission, .mount, .route: .write
        default: finding.severity == .refusal ? .write : RehearsalReport.Kind(rawValue: finding.code.rawValue)
        }
    }
}
