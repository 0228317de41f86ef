import Orchestration
import Reports
import Store
import SwarmModel

/// What holds a node's drain, and where its tasks went.
struct DrainFindings {
    let node: Node
    let context: ExplainContext

    var findings: [ExplainFinding] {
        let own = context.store.tasks(onNode: node.id).filter { !$0.isAttachment && context.audience.seesTask($0) }
        let live = own.filter { !$0.hasEnded }.sortedByName
        let remaining = live.filter { !isBound($0) }
        let successors = replacements(for: own)
        let late = successors.filter { !$0.task.isUp }
        var findings = remaining.isEmpty ? [] : [holding(remaining)]
        let services: Set<ObjectID> = Set(remaining.filter(\.isWanted).compactMap(\.serviceID))
        for service in services.sorted().compactMap({ context.store.services[$0] }) {
            findings += StopFindings(service: service, context: context).findings { $0.nodeID == node.id }
        }
        if !late.isEmpty { findings.append(notRunning(late)) }
        if remaining.count < live.count { findings.append(staying(live.filter(isBound))) }
        if remaining.isEmpty, let finding = dataLeftBehind { findings.append(finding) }
        if findings.isEmpty {
            let scope = context.audience.isLimited ? " for your stacks" : ""
            findings = [context.finding(.info, .drain, "drain-complete", "the drain is complete\(scope)")]
        }
        let moved = successors.map(\.task).filter(\.isUp)
        if !moved.isEmpty {
            let message = context.sentence(moved, "runs", "run") + " elsewhere now"
            var finding = context.finding(.info, .drain, "tasks-moved", message, tasks: moved)
            finding.details = context.lines(moved, context.labelWithNode)
            findings.append(finding)
        }
        return findings
    }

    /// A sidecar stays with its partner.
    private func isBound(_ task: SwarmTask) -> Bool {
        let main: SwarmTask = task.partnerID.flatMap { context.store.tasks[$0] } ?? task
        return main.isWanted && !node.isDown && context.store.boundHome(of: main) != nil
    }

    /// `node update --wait` reads this finding.
    private func staying(_ tasks: [SwarmTask]) -> ExplainFinding {
        let message = context.sentence(tasks, "stays", "stay") + " here, with data in a folder of this node"
        var finding = context.finding(.problem, .drain, "drain-leaves-bound-tasks", message, tasks: tasks)
        finding.remedies = tasks.filter { $0.partnerID == nil }.map { task in
            "Copy the bind-mounted folders of \(context.name(task)) to another node, and run `swarmctl service "
                + "reassign --node NODE \(Wording.quoted(context.serviceName(of: task))) \(task.slot ?? 1)`."
        }
        return finding
    }

    private var dataLeftBehind: ExplainFinding? {
        let data = context.store.dataLeftBehind(on: node.id).filter { context.audience.seesStack($0.stack) }
        guard !data.isEmpty else { return nil }
        let isMoving = context.store.volumes.activeOperations.contains { operation in
            operation.action == .move && operation.volumes.contains { $0.source == node.id }
        }
        var finding =
            isMoving
            ? context.finding(.waiting, .drain, "drain-awaits-data", "the drain waits for data that is moving")
            : context.finding(
                .info, .drain, "drain-leaves-data", "the node has the only copy of some data, so it cannot leave yet")
        finding.details = context.lines(data) { isMoving ? $0.subject : "\($0.subject): \($0.remedy)" }
        return finding
    }

    private func holding(_ tasks: [SwarmTask]) -> ExplainFinding {
        let quarantined = tasks.first { $0.quarantine != nil && $0.isWanted }
        let message = "the drain waits for \(Wording.count(tasks.count, "task"))"
        var finding = context.finding(
            quarantined == nil ? .waiting : .problem, .drain, "drain-awaits-tasks", message, tasks: tasks)
        finding.details = context.lines(tasks) { task in
            guard task.jobIteration == nil || !task.isWanted || node.isDown else {
                return "\(context.label(task)) belongs to a job, and runs to completion"
            }
            if task.isCanary == true, task.isUp, task.quarantine == nil {
                return "\(context.label(task)) serves until another canary task does"
            }
            if task.isUp, task.quarantine == nil, task.volumeClaims?.isEmpty == false {
                let hasFailed = context.volumeNames(of: task).contains { context.store.volumes[$0]?.moveFailure != nil }
                let stop = DisruptionBudget.answer(toStop: task, for: .drain, in: context.store, at: context.now)
                let turn = stop.awaitsTurn ? "its turn has come and " : ""
                return "\(context.label(task)) runs here until \(turn)its data has moved"
                    + (hasFailed ? ", and the last move failed" : "")
            }
            return WaitFindings(context: context).line(SlottedTask(task: task, slot: [task]))
        }
        if let task = quarantined {
            let target = task.quarantine?.isInherited == true ? Wording.quoted(context.serviceName(of: task)) : task.id
            finding.remedies.append("A quarantined task stays until `swarmctl quarantine --release \(target)`.")
        }
        if tasks.contains(where: { !$0.isWanted }), !node.isDown {
            finding.remedies.append("To stop a service's tasks sooner, lower its --drain-timeout.")
        }
        return finding
    }

    private func notRunning(_ entries: [SlottedTask]) -> ExplainFinding {
        let tasks = entries.map(\.task)
        let isStuck = tasks.contains { $0.status.state < .assigned && $0.status.err != nil }
        let message = "\(Wording.count(tasks.count, "replacement")) \(tasks.count == 1 ? "is" : "are") not running yet"
        var finding = context.finding(
            isStuck ? .problem : .waiting, .drain, "replacements-not-running", message, tasks: tasks)
        finding.details = context.lines(entries, WaitFindings(context: context).line)
        finding.remedies = ["See `swarmctl explain \(Wording.quoted(context.name(tasks[0])))`."]
        return finding
    }

    /// The current task of each slot whose last task before it to run was on this node, and did not end by itself.
    private func replacements(for own: [SwarmTask]) -> [SlottedTask] {
        let services = Set(own.compactMap(\.serviceID)).compactMap { context.store.services[$0] }
        return services.filter { !$0.spec.isGlobal && !$0.spec.isJob }.sorted { $0.spec.name < $1.spec.name }
            .flatMap { ServiceSurvey(of: $0, in: context.store, at: context.now).slots }
            .compactMap { slot in
                guard let task = slot.tasks.last(where: \.isWanted), task.nodeID != node.id,
                    let previous = slot.tasks.last(where: { $0.id != task.id && $0.runningSince != nil }),
                    previous.nodeID == node.id, TaskEnding(ownEndOf: previous) == nil
                else { return nil }
                return SlottedTask(task: task, slot: slot.tasks)
            }
    }
}
