import Reports

/// Explains a stack from the explanations of its services.
struct StackExplanation {
    let name: String
    let services: [Explanation]
    let listsAll: Bool

    var explanation: Explanation {
        var overview = ExplainFinding(.info, topic: "stack", reason: "services", "the stack's services")
        overview.details = services.map { "\($0.name): \($0.summary)" + ($0.verdict.map { " (\($0))" } ?? "") }
        return Explanation(
            kind: .stack, id: name, name: name, summary: summary, findings: services.flatMap(findings) + [overview])
    }

    private var summary: String {
        let (ok, waiting) = (services.count { $0.status == .ok }, services.count { $0.status == .waiting })
        let failing: Int = services.count - ok - waiting
        return "\(ok) of \(Wording.count(services.count, "service")) ok"
            + (waiting > 0 ? ", \(waiting) waiting" : "") + (failing > 0 ? ", \(failing) with a problem" : "")
    }

    private func findings(of service: Explanation) -> [ExplainFinding] {
        // A service that was rolled back is healthy, but does not run what was deployed.
        let notable: [ExplainFinding] = service.findings.filter {
            ["rolled-back", "egress-refused", "egress-open"].contains($0.reason)
        }
        return (listsAll ? service.findings : notable + service.essentialFindings).map { original in
            var finding: ExplainFinding = original
            finding.service = service.name
            return finding
        }
    }
}
