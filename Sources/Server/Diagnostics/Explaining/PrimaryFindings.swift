import Orchestration
import Reports
import Store
import SwarmCore
import SwarmModel

/// Which task is a service's primary, why none is, and why a member has not stopped yet.
struct PrimaryFindings {
    let service: Service
    let context: ExplainContext

    var findings: [ExplainFinding] {
        guard let census = RoleCensus(of: service, in: context.store) else { return [] }
        return [roles(census)].compactMap(\.self) + census.members.compactMap(turn)
    }

    private func roles(_ census: RoleCensus) -> ExplainFinding? {
        guard let primary = census.primary else {
            guard let verdict = census.verdict(at: context.now) else { return nil }
            var finding: ExplainFinding = context.finding(
                verdict.state == .starting ? .waiting : .problem, .health, "no-primary", verdict.message ?? "",
                tasks: census.members)
            finding.details = context.lines(census.members) { "\(context.labelWithNode($0)): \(reason(against: $0))" }
            finding.remedies = [
                "The tasks elect their primary themselves. Check the primary.* probe, and read "
                    + "`swarmctl service logs \(Wording.quoted(service.spec.name))`."
            ]
            return finding
        }
        let message: String = "the primary is \(context.labelWithNode(primary))"
        guard !census.rivals.isEmpty else {
            return context.finding(.info, .network, "primary", message, tasks: [primary])
        }
        var finding: ExplainFinding = context.finding(
            .problem, .health, "several-primaries",
            "\(message), but \(context.sentence(census.rivals, "claims", "claim")) the role too", tasks: census.rivals)
        finding.remedies = [
            "Only the primary gets traffic. Make the others its replicas with the database's own tools."
        ]
        return finding
    }

    private func reason(against task: SwarmTask) -> String {
        guard context.store.nodes[task.nodeID ?? ""]?.status.state == "ready" else {
            return "its node does not respond"
        }
        guard let report = task.status.roleReport else {
            return "the probe has not run yet, or takes longer than ready.timeout"
        }
        return report.probeFailure.map { "the probe fails with " + context.shown($0) } ?? "it passes, but is not ready"
    }

    private func turn(of task: SwarmTask) -> ExplainFinding? {
        let isLeaving: Bool =
            task.isHandingOver == true || context.store.nodes[task.nodeID ?? ""]?.spec.availability == "drain"
            || context.store.tasks(ofService: service.id).contains {
                $0.isReplacing && $0.replacement?.predecessor == task.id
            }
        guard isLeaving, let subject = MemberTurn.obstacle(to: task, in: context.store) else { return nil }
        let isFailing: Bool = task.status.roleReport?.handOverFailure != nil
        var finding: ExplainFinding = context.finding(
            isFailing ? .problem : .waiting, .stop, isFailing ? "hand-over-failed" : "awaits-turn",
            "task \(context.label(task)) is to stop, and waits for \(context.shown(subject))", tasks: [task])
        let removal: String = context.update(
            service.spec.name, "--label-rm \(ServiceOptionTable.prefix)primary.hand-over")
        finding.remedies = [
            task.isHandingOver == true
                ? "To stop the primary without a hand-over, run \(removal)."
                : "Members stop one at a time. If the other one cannot return, scale the service down."
        ]
        return finding
    }
}
