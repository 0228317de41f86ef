import Orchestration
import Reports
import Store
import SwarmCore
import SwarmModel

/// What holds a service's update, rollback or canary.
struct UpdateFindings {
    let service: Service
    let survey: ServiceSurvey
    let context: ExplainContext

    private var name: String { service.spec.name }
    private var isRollback: Bool { service.updateStatus?.isRollback == true }
    private var operation: String { isRollback ? "rollback" : "update" }
    private var rollBack: String { "`swarmctl service rollback \(Wording.quoted(name))`" }

    var findings: [ExplainFinding] {
        guard let status = service.updateStatus else { return [] }
        if let release = ReleaseFindings(service: service, context: context).finding { return [release] }
        if service.stableSpec != nil, let progress = service.canary { return [canary(progress)] }
        guard let update = survey.update else { return status.isInProgress ? [] : [ended(status)] }
        var findings = status.isPaused ? [paused(status)] : holds(update, status)
        findings[0].details += progress(update, status)
        return findings
    }

    private func ended(_ status: UpdateStatus) -> ExplainFinding {
        let time = status.completedAt.map { " \(context.ago($0))" } ?? ""
        let message = isRollback ? "the service was rolled back\(time)" : "the last update completed\(time)"
        var finding = context.finding(.info, .update, isRollback ? "rolled-back" : "update-completed", message)
        if let cause = status.cause { finding.details = ["Cause: \(context.shown(cause))"] }
        return finding
    }

    private func paused(_ status: UpdateStatus) -> ExplainFinding {
        var finding = context.finding(.problem, .update, "update-paused", context.shown(status.message ?? "paused"))
        finding.remedies = ["Fix the cause, then continue with `swarmctl service update \(Wording.quoted(name))`."]
        if service.isRotationUpdate == true {
            finding.remedies.append("If the secret's new value is wrong, run `swarmctl secret rotate` with another.")
        } else if service.previousSpec != nil, !isRollback {
            finding.remedies.append("Or go back with \(rollBack).")
        }
        return finding
    }

    /// Never empty.
    private func holds(_ update: ServiceSurvey.Update, _ status: UpdateStatus) -> [ExplainFinding] {
        var findings: [ExplainFinding] = []
        if status.reason == .noAddress {
            var finding = context.finding(.problem, .update, "update-awaits-address", status.message ?? "")
            PendingFindings(context: context).addFullNetworks(of: service, to: &finding)
            addDeadline(to: &finding, action: deadlineAction(update.config))
            findings.append(finding)
        }
        if !update.waiting.isEmpty { findings.append(waiting(update)) }
        if let end = update.delayed.map(\.until).min() {
            let delay = Wording.duration(update.config.effectiveDelay)
            let message =
                "the \(operation) waits \(context.left(until: end)) more of its \(delay) delay between batches"
            var finding = context.finding(.waiting, .update, "update-delay", message, tasks: update.delayed.map(\.task))
            finding.until = end
            finding.remedies = ["Shorten the delay with \(context.update(name, "--\(operation)-delay DURATION"))."]
            findings.append(finding)
        }
        // Monitoring holds no batch back, only the end of the update.
        if findings.isEmpty, update.remainingSlots == 0, let end = update.monitored.map(\.until).max() {
            let message = "the \(operation) monitors its last tasks for failures for \(context.left(until: end)) more"
            let tasks = update.monitored.map(\.task)
            var finding = context.finding(.waiting, .update, "update-monitor", message, tasks: tasks)
            finding.until = end
            findings.append(finding)
        }
        guard findings.isEmpty else { return findings }
        return [context.finding(.waiting, .update, "update-in-progress", "the \(operation) is in progress")]
    }

    private func waiting(_ update: ServiceSurvey.Update) -> ExplainFinding {
        let subject = context.sentence(update.waiting, "takes", "take")
        let message = "the \(operation) waits until \(subject) traffic"
        var finding = context.finding(.waiting, .update, "update-awaits-tasks", message, tasks: update.waiting)
        finding.details = waitLines(update.waiting)
        let busy = update.waiting.count + update.delayed.count
        if update.remainingSlots > 0, update.config.parallelism > 0, busy >= update.config.parallelism {
            finding.details.append("With a parallelism of \(update.config.parallelism), no other task is replaced now.")
        }
        addDeadline(to: &finding, action: deadlineAction(update.config))
        if service.previousSpec != nil, !isRollback { finding.remedies = ["To give up, run \(rollBack)."] }
        return finding
    }

    private func waitLines(_ tasks: [SwarmTask]) -> [String] {
        let slots = Dictionary(survey.slots.map { ($0.tasks[0].displayName, $0.tasks) }) { first, _ in first }
        return context.lines(tasks) {
            WaitFindings(context: context).line(SlottedTask(task: $0, slot: slots[$0.displayName] ?? []))
        }
    }

    private func deadlineAction(_ config: UpdateConfig) -> String {
        if config.action == "rollback", !isRollback, service.previousSpec != nil { return "is rolled back" }
        return config.action == "continue" && survey.update?.waiting.isEmpty == false ? "moves on" : "pauses"
    }

    private func addDeadline(to finding: inout ExplainFinding, action: String) {
        finding.until = survey.deadline
        finding.details.append(
            survey.deadline.map { "Without progress, the \(operation) \(action) in \(context.left(until: $0))." }
                ?? "The \(operation) has no deadline (--update-deadline), so it can wait without end.")
    }

    private func progress(_ update: ServiceSurvey.Update, _ status: UpdateStatus) -> [String] {
        let config = update.config
        let asksOverlap: Bool = service.spec.startsFirst(under: config) || service.canary != nil
        let order =
            asksOverlap && DatabaseHandover(to: service, in: context.store).place == nil ? "start-first" : "stop-first"
        let start = status.startedAt.map { " It began \(context.ago($0))." } ?? ""
        var lines = [
            "Tasks replaced or being replaced: \(update.replacedSlots); still to do: \(update.remainingSlots).\(start)",
            "Settings: parallelism \(config.parallelism), \(order), "
                + "delay \(Wording.duration(config.effectiveDelay)), "
                + "monitor \(Wording.duration(config.effectiveMonitor)), on failure \(config.action).",
        ]
        if isRollback, status.isInProgress, let cause = status.cause ?? status.message {
            lines.append("Cause: \(context.shown(cause))")
        }
        if !update.givenUp.isEmpty {
            lines.append("No further attempt: \(context.sentence(update.givenUp, "did", "did")) not start.")
        }
        if !update.quarantined.isEmpty {
            lines.append("Not replaced: \(context.sentence(update.quarantined, "is", "are")) quarantined.")
        }
        return lines
    }

    private func canary(_ progress: CanaryProgress) -> ExplainFinding {
        let (steps, tasks) = (service.spec.options.canarySteps, survey.canaries)
        let step = steps.indices.contains(progress.step) ? steps[progress.step] : nil
        let place = step.map { "at step \(progress.step + 1) of \(steps.count) (\($0.share))" } ?? "after its last step"
        func make(_ reason: String, _ text: String) -> ExplainFinding {
            context.finding(.waiting, .update, reason, "the canary \(text)", tasks: tasks)
        }
        let promote = "`swarmctl service promote \(Wording.quoted(name))`"
        var finding: ExplainFinding
        if let step, let since = progress.holdingSince {
            if let hold = step.hold {
                finding = make("canary-holding", "holds \(place) for \(context.left(until: since + hold)) more")
                finding.until = since + hold
            } else {
                let time = Wording.duration(context.now - since)
                finding = make("canary-awaits-promotion", "has been waiting for promotion \(place) for \(time)")
            }
            finding.details = waitLines(tasks)
            finding.remedies = ["Go to the next step with \(promote), or abort with \(rollBack)."]
        } else if !service.spec.isGlobal, service.spec.replicas == 0 {
            finding = make("canary-awaits-promotion", "has no task \(place), because the service has 0 replicas")
            finding.remedies = ["Scale the service up, or run \(promote)."]
        } else {
            finding = make("canary-starting", "waits \(place) until its tasks take traffic")
            finding.details = waitLines(tasks)
            addDeadline(to: &finding, action: "is rolled back")
            finding.remedies = ["To give up, run \(rollBack)."]
        }
        return finding
    }
}
