import Orchestration
import Reports
import Store
import SwarmCore
import SwarmModel

/// Which task is a service's primary, or why none is.
struct PrimaryFindings {
    let service: Service
    let context: ExplainContext

    var findings: [ExplainFinding] {
        guard let census = RoleCensus(of: service, in: context.store) else { return [] }
        return [roles(census), census.primary.flatMap(warning)].compactMap(\.self)
    }

    private func roles(_ census: RoleCensus) -> ExplainFinding? {
        guard let primary = census.primary else {
            guard let verdict = census.verdict(at: context.now) else { return nil }
            var finding: ExplainFinding = context.finding(
                verdict.state == .starting ? .waiting : .problem, .health, "no-primary", verdict.message ?? "",
                tasks: census.members)
            let records = MemberRecords(of: service, in: context.store)
            finding.details = context.lines(census.members) {
                "\(context.labelWithNode($0)): \(reason(against: $0, records))"
            }
            finding.remedies = [
                "The tasks elect their primary themselves. Check the primary.* probe, and read "
                    + "`swarmctl service logs \(Wording.quoted(service.spec.name))`."
            ]
            guard let slot = records.lastPrimary,
                let last = context.volumes(named: records.volumes(inSlot: slot).map(\.name)).first
            else { return finding }
            finding.details.append("\(service.spec.name).\(slot) was the primary last: \(last.place).")
            let isBack: Bool = census.members.contains {
                $0.slot == slot && $0.isServing && context.store.nodes[$0.nodeID ?? ""]?.status.state == "ready"
            }
            guard !isBack else { return finding }
            finding.remedies.append(
                "Bring \(service.spec.name).\(slot) back first, since it has the newest data. To go on without that, "
                    + "run \(last.command("start-empty")).")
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

    private func warning(of primary: SwarmTask) -> ExplainFinding? {
        guard let text = primary.status.roleReport?.warning else { return nil }
        var finding: ExplainFinding = context.finding(
            .problem, .health, "primary-warns", "the primary \(context.label(primary)) warns: \(context.shown(text))",
            tasks: [primary])
        finding.remedies = [
            "It still gets the traffic. Read `swarmctl service logs \(Wording.quoted(service.spec.name))`."
        ]
        return finding
    }

    private func reason(against task: SwarmTask, _ records: MemberRecords) -> String {
        guard context.store.nodes[task.nodeID ?? ""]?.status.state == "ready" else {
            return "its node does not respond"
        }
        guard let report = task.status.roleReport else {
            return "the probe has not run yet, or takes longer than ready.timeout"
        }
        if let failure = report.probeFailure { return "the probe fails with " + context.shown(failure) }
        guard task.isServing else { return "it passes, but is not ready" }
        return switch ClaimDoubt(about: task, records, in: context.store, at: context.now) {
        case .isBehind: "it passes, but has not copied the last primary, so its data is empty or older"
        case .isNew(let end):
            "it passes, but has just started, and waits \(Wording.duration(end - context.now)) for the last primary"
        case nil: "it passes"
        }
    }
}
