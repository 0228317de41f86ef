import Orchestration
import Reports
import Scheduling
import SwarmCore
import SwarmModel

/// Why tasks ended, and why a slot gets no further task.
struct RestartFindings {
    let context: ExplainContext

    /// The latest failure of each slot, with one finding for each cause. Causes that still matter come first.
    func failures(in slots: [ServiceSurvey.SlotHistory], isJob: Bool) -> [ExplainFinding] {
        struct Cause: Hashable {
            var ending: TaskEnding
            var isOngoing: Bool
        }
        var groups: [Cause: [SlottedTask]] = [:]
        for slot in slots {
            guard let task = slot.tasks.last(where: { TaskEnding(ownEndOf: $0) != nil }),
                let ending = TaskEnding(ownEndOf: task), ending != .completed || !isJob && !slot.isFinished
            else { continue }
            let cause = Cause(ending: ending, isOngoing: isOngoing(task, in: slot.tasks))
            groups[cause, default: []].append(SlottedTask(task: task, slot: slot.tasks))
        }
        let ranked = groups.compactMap { cause, entries in
            entries.max { $0.task.endOrder < $1.task.endOrder }.map { (cause: cause, entries: entries, latest: $0) }
        }
        let sorted = ranked.sorted { left, right in
            left.cause.isOngoing != right.cause.isOngoing
                ? left.cause.isOngoing : left.latest.task.endOrder > right.latest.task.endOrder
        }
        var findings = context.first(sorted).map { cause, entries, latest in
            finding(cause.ending, entries.map(\.task), latest: latest, isProblem: cause.isOngoing)
        }
        if findings.count < sorted.count {
            let message = "tasks ended in \(Wording.count(sorted.count - findings.count, "more way")); --all lists them"
            findings.append(context.finding(.info, .restart, "more-failures", message))
        }
        return findings
    }

    /// Whether the slot has not recovered from the task's end: nothing runs in it, or its tasks keep ending.
    func isOngoing(_ task: SwarmTask, in slot: [SwarmTask]) -> Bool {
        guard TaskEnding(ownEndOf: task) != nil, let newest = slot.last(where: \.isWanted) ?? slot.last,
            newest.spec == task.spec, newest.jobIteration == nil || newest.status.state != .complete
        else { return false }
        // A later task that has run and was stopped by the manager shows that the slot had recovered.
        let later = slot.drop { $0.id != task.id }.dropFirst()
        guard !later.contains(where: { $0.runningSince != nil && !$0.isWanted && TaskEnding(ownEndOf: $0) == nil })
        else { return false }
        return !newest.isUp || recentEndings(in: slot, like: task) > 1
    }

    private func recentEndings(in slot: [SwarmTask], like task: SwarmTask) -> Int {
        slot.count {
            $0.status.timestamp + NodeSurvey.failurePeriod > context.now && TaskEnding(ownEndOf: $0) != nil
                && $0.spec.meansSame(as: task.spec)
        }
    }

    /// The details and the output are those of the latest of the tasks.
    func finding(_ ending: TaskEnding, _ tasks: [SwarmTask], latest: SlottedTask, isProblem: Bool) -> ExplainFinding {
        let task = latest.task
        let message = context.sentence(tasks, ending.verbs.singular, ending.verbs.plural)
        var finding = context.finding(isProblem ? .problem : .info, .restart, ending.reason, message, tasks: tasks)
        let run = task.runningSince.map { ", after running for \(Wording.duration(task.status.timestamp - $0))" } ?? ""
        let subject = tasks.count > 1 ? "The latest, \(context.name(task)) (\(task.id))," : "Task \(task.id)"
        let place = task.nodeID.map { " on \(context.nodeName($0))" } ?? ""
        if task.hasEnded { finding.details = ["\(subject) ended\(place) \(context.ago(task.status.timestamp))\(run)."] }
        finding.details += ending.details(of: task, context)
        guard TaskEnding(ownEndOf: task) != nil else { return finding }
        let recent = recentEndings(in: latest.slot, like: task)
        if recent > 1 {
            let period = Wording.duration(NodeSurvey.failurePeriod)
            finding.details.append("At least \(recent) tasks of this slot have ended in the last \(period).")
        }
        (finding.exit, finding.output) = (ending.exit, context.output(of: task))
        finding.remedies = ending.remedies(for: task, context) + ReadOnlyFiles.remedies(for: task, ending, context)
        return finding
    }

    /// The slots whose last task the restart policy does not replace. A job's completed slots are no finding.
    func finished(_ slots: [ServiceSurvey.SlotHistory]) -> [ExplainFinding] {
        let tasks = slots.filter(\.isFinished).compactMap(\.tasks.last).filter {
            $0.jobIteration == nil || $0.status.state != .complete
        }
        func isByCondition(_ task: SwarmTask) -> Bool {
            let condition = task.spec.restartCondition
            return condition == "none" || condition == "on-failure" && task.status.state == .complete
        }
        let byCondition = tasks.filter(isByCondition)
        return [
            exhausted(tasks.filter { !isByCondition($0) }),
            notRestarted(byCondition.filter { $0.status.state != .complete }, .problem),
            notRestarted(byCondition.filter { $0.status.state == .complete }, .info),
        ].compactMap(\.self)
    }

    private func exhausted(_ tasks: [SwarmTask]) -> ExplainFinding? {
        guard let task = tasks.first else { return nil }
        let window = task.spec.restartWindow.map { " within \(Wording.duration($0))" } ?? ""
        let limit = Wording.count(task.spec.restartMaxAttempts, "restart attempt")
        let message = context.sentence(tasks, "is", "are") + " not restarted: the limit of \(limit)\(window) is reached"
        var finding = context.finding(.problem, .restart, "restarts-exhausted", message, tasks: tasks)
        finding.remedies = [runAgain(task), "Raise the limit with --restart-max-attempts; 0 removes it."]
        return finding
    }

    private func notRestarted(_ tasks: [SwarmTask], _ severity: ExplainFinding.Severity) -> ExplainFinding? {
        guard let task = tasks.first else { return nil }
        let cause = "the restart condition is \(task.spec.restartCondition)"
        let message = context.sentence(tasks, "has ended and is", "have ended and are") + " not restarted: \(cause)"
        var finding = context.finding(severity, .restart, "restart-condition", message, tasks: tasks)
        finding.remedies = [runAgain(task)]
        return finding
    }

    private func runAgain(_ task: SwarmTask) -> String {
        "Run the service again with \(context.update(context.serviceName(of: task), "--force"))."
    }
}

extension SwarmTask {
    fileprivate var endOrder: (Timestamp, ObjectID) { (status.timestamp, id) }
}
