import Orchestration
import Reports
import Store
import SwarmCore
import SwarmModel

/// The planner's answers to the stops that it has not granted.
struct StopFindings {
    let service: Service
    let context: ExplainContext

    /// One for each cause and answer. A quarantine has a finding of its own.
    func findings(about isShown: (SwarmTask) -> Bool = { _ in true }) -> [ExplainFinding] {
        var groups: [[HeldStop]] = []
        for stop in StopSurvey(of: service, in: context.store, at: context.now).held
        where isShown(stop.task) && stop.answer.protection != .quarantine {
            if let index = groups.firstIndex(where: { $0[0].cause == stop.cause && $0[0].answer == stop.answer }) {
                groups[index].append(stop)
            } else {
                groups.append([stop])
            }
        }
        return groups.map(finding)
    }

    private func finding(_ stops: [HeldStop]) -> ExplainFinding {
        let (stop, tasks): (HeldStop, [SwarmTask]) = (stops[0], stops.map(\.task))
        if stop.cause == .scaleDown, stop.answer.protection == .lastServingTask {
            let message: String = "the scale-down keeps \(context.label(stop.task)) until another task serves"
            return context.finding(.info, .scheduling, "last-serving-task", message, tasks: tasks)
        }
        let deadline: Timestamp? = stops.compactMap(\.deadline).min()
        let isOverdue: Bool = deadline.map { $0 <= context.now } ?? false
        let (reason, remedy): (String, String?) = advice(for: stop.answer)
        let message: String =
            context.sentence(tasks, "is", "are") + " to stop \(Self.purpose(of: stop.cause)), and "
            + "\(tasks.count == 1 ? "waits" : "wait") for \(context.shown(stop.answer.subject ?? ""))"
        var finding: ExplainFinding = context.finding(
            isOverdue || isFailing(stop.answer) ? .problem : .waiting, .stop, reason, message, tasks: tasks)
        if case .wait(_, _, let end?) = stop.answer {
            finding.until = end
            finding.details = ["The wait ends in \(context.left(until: end)) at the latest."]
        } else if let deadline {
            finding.until = isOverdue ? nil : deadline
            let time: String = isOverdue ? "passed \(context.ago(deadline))" : "is in \(context.left(until: deadline))"
            finding.details = ["The deadline \(time). Nothing is stopped for it."]
        }
        finding.remedies = [otherDrains(beside: stop) ?? remedy].compactMap(\.self)
        return finding
    }

    /// A slot that another drain has taken out returns with its node.
    private func otherDrains(beside stop: HeldStop) -> String? {
        guard [.memberTurn, .disruptionMax].contains(stop.answer.protection) else { return nil }
        let owner: ObjectID = context.store.partner(of: service.spec)?.id ?? service.id
        let tasks: [SwarmTask] = context.store.tasks(ofService: owner)
        let serving: Set<String> = Set(tasks.filter(\.isServing).map(\.displayName))
        let drained: [String] = tasks.filter { !serving.contains($0.displayName) && $0.nodeID != stop.task.nodeID }
            .compactMap { context.store.nodes[$0.nodeID ?? ""] }.filter { $0.spec.availability == "drain" }
            .map(\.displayName)
        guard !drained.isEmpty else { return nil }
        return
            "The missing task was on a drained node: \(Wording.list(Set(drained).sorted())). Make that active again, "
            + "or add a node."
    }

    private func isFailing(_ answer: StopAnswer) -> Bool {
        if case .handOver(_, .some) = answer { true } else { false }
    }

    private func advice(for answer: StopAnswer) -> (reason: String, remedy: String?) {
        let owner: String = context.store.partner(of: service.spec)?.spec.name ?? service.spec.name
        func removal(of key: String) -> String {
            context.update(owner, "--label-rm \(ServiceOptionTable.prefix)\(key)")
        }
        switch answer.protection {
        case .handOver:
            return (
                isFailing(answer) ? "hand-over-failed" : "awaits-turn",
                "To stop the primary without a hand-over, run \(removal(of: "primary.hand-over"))."
            )
        case .memberTurn:
            return (
                "awaits-turn", "Members stop one at a time. If the other one cannot return, scale the service down."
            )
        case .disruptionMax:
            return (
                "disruption-limit", "Bring the others back. To stop it anyway, run \(removal(of: "disruption.max"))."
            )
        case .lastServingTask: return ("last-serving-task", nil)
        case .startingSlot, .quarantine, nil: return ("awaits-turn", nil)
        }
    }

    private static func purpose(of cause: StopCause) -> String {
        switch cause {
        case .update: "for an update"
        case .drain: "for a drain"
        case .rebalance: "for rebalancing"
        case .scaleDown, .scaleToZero: "for a scale-down"
        case .misplacement: "on a node that no longer suits"
        case .volumeCopy: "for a copy of a volume"
        case .backupPause: "for a backup"
        case .preemption, .nodeLost, .serviceRemoved, .ended, .superseded, .partnerStopped, .dataUnavailable: "soon"
        }
    }
}
