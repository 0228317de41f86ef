package import Orchestration
package import Reports
package import SwarmCore
import SwarmModel

extension Explanation {
    /// Adds what the autoscaler does with the service, and why. Its readings are in the leader's memory, not the store.
    package mutating func add(_ status: AutoscaleStatus, at now: Timestamp) {
        let finding: ExplainFinding = AutoscaleFinding(status: status, now: now).finding
        self = Explanation(kind: kind, id: id, name: name, summary: summary, findings: findings + [finding])
    }
}

private struct AutoscaleFinding {
    private static let shownDecisions: Int = 3

    let status: AutoscaleStatus
    let now: Timestamp

    var finding: ExplainFinding {
        var finding = ExplainFinding(
            severity, topic: "autoscaling", reason: "autoscale-" + status.state.rawValue,
            "autoscaled from \(status.min) to \(Wording.count(status.max, "replica")): \(status.message)")
        if status.evaluatedAt != nil { finding.details = status.metrics.map(\.summary) }
        finding.details += status.decisions.suffix(Self.shownDecisions).map {
            "\(Wording.duration(now - $0.time)) ago, from \($0.summary)"
        }
        finding.remedies = remedy.map { [$0] } ?? []
        return finding
    }

    private var severity: ExplainFinding.Severity {
        switch status.state {
        case .atMaximum, .blocked, .unreadable, .unknown: .problem
        case .scaling, .stabilizing, .updating, .starting: .waiting
        case .steady, .paused: .info
        }
    }

    private var remedy: String? {
        let name: String = Wording.quoted(status.name)
        switch status.state {
        case .atMaximum: return "Raise the maximum with `swarmctl service update --autoscale-max N \(name)`."
        case .unreadable where status.metrics.contains { $0.name == .query && $0.value == nil }:
            return "Run the query in Prometheus, and check --prometheus-url of each manager."
        case .unreadable: return "Check the nodes of its tasks with `swarmctl doctor --cluster`."
        case .paused where status.replicas == 0:
            return "Resume with `swarmctl service scale \(Wording.quoted("\(status.name)=\(status.min)"))`."
        default: return nil
        }
    }
}
