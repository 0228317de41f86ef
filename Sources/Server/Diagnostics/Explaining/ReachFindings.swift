import Edge
import Reports
import Store
import SwarmCore
import SwarmModel

/// Why clients do not reach tasks that run: their ports, and the service's routes and addresses.
struct ReachFindings {
    let context: ExplainContext

    func ports(of all: [SwarmTask]) -> [ExplainFinding] {
        let live: [SwarmTask] = all.filter { $0.isWanted && !$0.hasEnded }
        var groups: [(gap: PortGap, tasks: [SwarmTask])] = []
        for task in live where task.status.state == .running || task.status.listeners?.isNotable == true {
            for gap in PortGap.all(of: task) {
                if let index = groups.firstIndex(where: { $0.gap.port == gap.port && $0.gap.reason == gap.reason }) {
                    groups[index].tasks.append(task)
                    if gap.isOverdue { groups[index].gap = gap }
                } else {
                    groups.append((gap, [task]))
                }
            }
        }
        return groups.map { gap, tasks in
            let isRequired: Bool = tasks.contains { isAwaited(gap.port, of: $0) }
            let isHarmless: Bool =
                gap.isOptional && !isRequired && !live.contains { $0.status.listeners?.isOpen(gap.port) == true }
            // A task that has yet to pass its check may take as long as that allows.
            let isStarting: Bool = tasks.allSatisfy { $0.status.state < .running }
            let isEarly: Bool = !gap.isOverdue || isStarting && (!isRequired || gap.reason == .notListening)
            let subject: String = tasks.count == 1 ? "" : "each of "
            var finding: ExplainFinding = context.finding(
                isEarly ? .waiting : isHarmless ? .info : .problem, .ports, gap.reason.rawValue,
                subject + context.sentence(tasks, gap.problem, gap.problem), tasks: tasks)
            finding.remedies = [gap.remedy]
            if isRequired {
                finding.details = ["The update waits, because the previous version was reachable there."]
                let command: String = context.update(
                    context.serviceName(of: tasks[0]), "--update-require-listening=false")
                if gap.reason == .notListening, tasks.contains(where: \.isReplacing) {
                    finding.remedies.append("If it waits for a lock of the old task, use --update-order stop-first.")
                }
                finding.remedies.append("To update all the same, run \(command).")
            }
            return finding
        }
    }

    private func isAwaited(_ port: TaskPort, of task: SwarmTask) -> Bool {
        guard task.lacksRequiredPorts, task.requiredPorts?.contains(port) == true else { return false }
        let update: UpdateStatus? = context.store.services[task.serviceID ?? ""]?.updateStatus
        return update?.isInProgress == true || update?.isPaused == true
    }

    func routes(of service: Service) -> [ExplainFinding] {
        let review: RouteReview.Result = context.judge.routes.review(service.spec)
        var findings: [ExplainFinding] = review.problems.map {
            finding($0.extent == .warning ? .info : .problem, .badRoute, $0.text, $0.remedySentence)
        }
        if !review.routes.isEmpty, !context.judge.routes.isEdgeServing {
            findings.append(finding(.problem, .edgeDown, "the edge has no ready task", "See `swarmctl explain edge`."))
        }
        return findings
            + AddressCensus(of: service, in: context.store).gaps.map { gap in
                var finding: ExplainFinding = context.finding(
                    gap.isTotal ? .problem : .info, .ports, gap.reason.rawValue, gap.problem)
                finding.remedies = [gap.remedy]
                return finding
            }
    }

    private func finding(
        _ severity: ExplainFinding.Severity, _ reason: StatusReason, _ text: String, _ remedy: String
    ) -> ExplainFinding {
        var finding: ExplainFinding = context.finding(severity, .routes, reason.rawValue, text)
        finding.remedies = [remedy]
        return finding
    }
}
