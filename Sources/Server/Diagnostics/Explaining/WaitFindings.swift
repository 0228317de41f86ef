import Orchestration
import Reports
import Store
import SwarmCore
import SwarmModel

/// A task with all tasks of its slot, oldest first.
struct SlottedTask {
    var task: SwarmTask
    var slot: [SwarmTask]
}

/// One finding for each thing that tasks of a service are waiting for.
struct WaitFindings {
    /// A task that has been preparing for this long gets remedies.
    private static let slowPreparation: Duration = .seconds(30)

    let context: ExplainContext

    func findings(_ tasks: [SlottedTask]) -> [ExplainFinding] {
        var order: [TaskWait] = []
        var groups: [TaskWait: [SlottedTask]] = [:]
        for entry in tasks {
            guard let wait = TaskWait(entry.task, slot: entry.slot, context) else { continue }
            if groups[wait] == nil { order.append(wait) }
            groups[wait, default: []].append(entry)
        }
        return order.map { finding(for: $0, groups[$0] ?? []) }
    }

    /// The task's name, its wait, and what is known about that wait.
    func line(_ entry: SlottedTask) -> String {
        let name = context.labelWithNode(entry.task)
        guard let wait = TaskWait(entry.task, slot: entry.slot, context) else {
            return "\(name) is \(entry.task.status.state.name)"
        }
        return "\(name) \(wait.verbs.singular)" + (detail(wait, entry).map { ": \($0)" } ?? "")
    }

    private func finding(for wait: TaskWait, _ entries: [SlottedTask]) -> ExplainFinding {
        let tasks = entries.map(\.task)
        if case .address = wait { return PendingFindings(context: context).address(tasks) }
        if case .node(let needs) = wait { return PendingFindings(context: context).scheduling(tasks, needs) }
        if case .volume(let cause) = wait { return VolumeWaitFindings(tasks, context).finding(for: cause) }
        let (severity, topic, reason) = classify(wait, tasks)
        let message = context.sentence(tasks, wait.verbs.singular, wait.verbs.plural)
        var finding = context.finding(severity, topic, reason, message, tasks: tasks)
        if detail(wait, entries[0]) != nil {
            finding.details = context.lines(entries) { "\(context.labelWithNode($0.task)): \(detail(wait, $0) ?? "")" }
        }
        finding.until = entries.compactMap { end(of: wait, $0) }.max()
        addAdvice(for: wait, tasks[0], to: &finding)
        if [.healthCheck, .readiness, .unhealthy, .failingCheck].contains(wait) {
            finding.output = context.output(of: tasks[0])
        }
        return finding
    }

    private func classify(_ wait: TaskWait, _ tasks: [SwarmTask]) -> (ExplainFinding.Severity, Topic, String) {
        switch wait {
        case .allocation, .address, .node, .volume: (.waiting, .scheduling, "awaits-scheduler")
        case .restartDelay: (.waiting, .restart, "restart-delay")
        case .predecessor: (.waiting, .start, "awaits-predecessor")
        case .handover: (.waiting, .start, "awaits-handover")
        // The leader has waited for its predecessor, so this is for a writer that may never stop.
        case .storage where tasks.contains(where: \.isSingleWriter): (.problem, .start, "awaits-storage")
        case .storage: (.waiting, .start, "awaits-storage")
        case .singleWriter, .database: (.problem, .start, "awaits-storage")
        case .oldService: (.problem, .start, StatusReason.awaitsOldService.rawValue)
        case .partner: (.waiting, .start, "awaits-partner")
        case .sidecar:
            (tasks.flatMap(context.store.troubledSidecars).isEmpty ? .waiting : .problem, .start, "awaits-sidecar")
        case .preparation: (.waiting, .start, "preparing")
        case .healthCheck where tasks.contains(where: { $0.status.failingCheck?.count ?? 0 > 0 }):
            (.waiting, .health, StatusReason.failingHealthCheck.rawValue)
        case .failingCheck: (.problem, .health, StatusReason.failingHealthCheck.rawValue)
        case .ownPorts: (.waiting, .ports, StatusReason.notListening.rawValue)
        case .start, .healthCheck: (.waiting, .start, "starting")
        // A probe is expected to fail while its task starts.
        case .readiness: (tasks.contains { $0.status.state == .running } ? .problem : .waiting, .health, "not-ready")
        case .unhealthy: (.problem, .health, "unhealthy")
        case .routing: (.waiting, .network, "awaits-routing")
        case .replacement: (.waiting, .drain, "awaits-replacement")
        case .stop: (.waiting, .stop, "stopping")
        case .quarantine: (.problem, .quarantine, "quarantined")
        case .silentNode: (.waiting, .node, "node-not-responding")
        case .downNode: (tasks.contains(where: \.isWanted) ? .problem : .info, .node, "node-down")
        }
    }

    private func end(of wait: TaskWait, _ entry: SlottedTask) -> Timestamp? {
        switch wait {
        case .restartDelay: entry.task.startAfter
        case .predecessor: StopWait(of: entry.task, among: entry.slot, in: context.store)?.deadline
        case .replacement:
            entry.task.role == nil && entry.task.options.disruptionMax == nil ? entry.task.evictionDeadline : nil
        default: nil
        }
    }

    private func detail(_ wait: TaskWait, _ entry: SlottedTask) -> String? {
        let (task, status) = (entry.task, entry.task.status)
        let since = Wording.duration(context.now - status.timestamp)
        let left = context.left(until: end(of: wait, entry) ?? context.now)
        switch wait {
        case .allocation, .start, .routing, .oldService: return nil
        case .address, .node, .volume, .storage: return status.err
        case .database(let text): return text.map { TaskStatus.storageWaitPrefix + $0 } ?? status.err
        case .singleWriter: return SingleWriterWait(of: task, in: context.store).map(describe)
        case .partner:
            return "it starts once that is " + (task.options.sidecarOrder == .first ? "due to start" : "ready")
        case .sidecar:
            let last: SwarmTask? = context.store.troubledSidecars(of: task).max { $0.createdAt < $1.createdAt }
            return last.map { "\($0.displayName): \(context.shown($0.status.err ?? ""))" } ?? status.err
        case .handover where task.role != nil, .replacement where task.role != nil:
            return "members stop one at a time, and the primary last"
        case .handover where task.options.disruptionMax != nil, .replacement where task.options.disruptionMax != nil:
            return "tasks stop only while disruption.max allows it"
        case .silentNode where status.reason == .awaitsFence, .downNode where status.reason == .awaitsFence:
            return status.err
        case .silentNode where task.mayHoldLease, .downNode where task.mayHoldLease:
            let lease: Duration = task.options.fenceAfter ?? task.fence?.terms.lease ?? .zero
            return "it is replaced once its lease of \(Wording.duration(lease)) has surely ended"
        case .handover: return "that task stops once both nodes respond, and it is not the last one that serves"
        case .restartDelay:
            let delay = task.restartBackoff.map { Duration.nanoseconds($0) } ?? task.spec.restartDelay
            return "starts in \(left), after a delay of \(Wording.duration(delay))"
        case .predecessor:
            let stopping = StopWait(of: task, among: entry.slot, in: context.store)?.stopping ?? []
            let states = stopping.map { "the one on \(context.nodeName($0.nodeID)) is \(stopProgress(of: $0))" }
            if states.isEmpty, let text = DatabaseWait(of: task, in: context.store)?.text(for: task) {
                return TaskStatus.storageWaitPrefix + text
            }
            let cause: String = task.options.fenceAfter == nil ? "needs the same storage" : "must not run beside it"
            let limit: String = end(of: wait, entry) == nil ? cause : "starts in \(left) at the latest"
            return states.joined(separator: "; ") + "; the new one \(limit)"
        case .preparation:
            guard status.state > .assigned else { return "assigned \(since) ago, and not yet accepted by the node" }
            return "\(preparationSteps(of: task)), for \(since)"
        case .healthCheck:
            if let port = task.awaitedPorts.first(where: { status.listeners?.isOpen($0) == false }) {
                return "starting for \(since); it gets no traffic until clients can reach its port \(port)"
            }
            if let failed = status.failingCheck { return "starting for \(since); its \(failed.text)" }
            let check = task.options.hasReadinessProbe ? "health check or readiness probe" : "health check"
            return "starting for \(since); it gets no traffic until any \(check) passes"
        case .failingCheck: return status.failingCheck?.text
        case .ownPorts:
            if let port = task.lackedListener { return "the previous version served port \(port)" }
            let ports: String = (status.ownPorts?.missing ?? []).map(\.description).joined(separator: ", ")
            return "the other tasks listen on \(ports), and keep the traffic meanwhile"
        case .readiness: return context.shown(status.err ?? "not ready")
        case .unhealthy: return "failed its health check \(since) ago"
        case .replacement: return "stops in \(left) at the latest"
        case .stop: return stopProgress(of: task)
        case .quarantine:
            let reason = task.quarantine?.reason.map { " (\($0))" } ?? ""
            return "cut off from its networks \(context.ago(task.quarantine?.since ?? context.now))\(reason)"
        case .silentNode, .downNode:
            let fate: String = task.isResumable == true ? "goes on unless it has been replaced" : "stops"
            return "last reported as \(status.state.name)"
                + (task.isWanted ? "" : "; when the node returns, it \(fate)")
        }
    }

    private func describe(_ wait: SingleWriterWait) -> String {
        let rule: String = "volume.single-writer allows no second writer of volume \(wait.volume)"
        switch wait.cause {
        case .reserved(let service):
            return "\(rule), which belongs to service \(context.serviceName(service.spec.name))"
        case .written(let other):
            let writer: String = context.audience.seesTask(other) ? context.labelWithNode(other) : "another stack"
            return "\(rule), and \(writer) writes to it"
        case .unplaced: return rule
        }
    }

    private func stopProgress(of task: SwarmTask) -> String {
        if task.status.reason == .awaitsFence, let text = task.status.err { return "out of reach (\(text))" }
        if task.mayHoldLease, context.store.nodes[task.nodeID ?? ""]?.status.state != "ready" {
            return "out of reach, and may run until its lease has ended"
        }
        if task.status.reason == .stoppingSidecars { return "waiting for its sidecars to stop" }
        if let step = task.status.message, task.status.reason == .draining { return step }
        let grace = Wording.duration(task.spec.containerSpec?.effectiveStopGracePeriod ?? .zero)
        return "draining or stopping, with a stop grace period of \(grace)"
    }

    /// The node does not report which step it is at.
    private func preparationSteps(of task: SwarmTask) -> String {
        let volumes = (task.spec.containerSpec?.mounts ?? []).filter { $0.volumeOptions?.driverConfig != nil }.map {
            "volume \($0.source ?? $0.target ?? "") (driver \($0.volumeOptions?.driverConfig?.name ?? "local"))"
        }
        let image = (task.spec.containerSpec?.image ?? "").prefix { $0 != "@" }
        let mounting = volumes.isEmpty ? "" : ", mounting " + volumes.joined(separator: " and ")
        return "pulling image \(image)\(mounting) or setting up its networks"
    }

    private func addAdvice(for wait: TaskWait, _ task: SwarmTask, to finding: inout ExplainFinding) {
        let (service, node) = (context.serviceName(of: task), Wording.quoted(context.nodeName(task.nodeID)))
        switch wait {
        case .predecessor where task.options.fenceAfter != nil: break
        case .oldService(_, let remedy): finding.remedies = [remedy]
        case .database:
            finding.remedies = [
                DatabaseUse.remedy + ". After a rename, deploy the stack with --prune.",
                "If one of the two is no server, make its mount read-only.",
            ]
        case .singleWriter:
            finding.remedies = ["Make one of the two mounts read-only, or scale the other service to 0."]
        case .storage where task.isSingleWriter:
            finding.remedies = ["Stop that container on node \(node), unless it is stopping already."]
        case .predecessor, .storage, .stop:
            finding.remedies = ["To stop tasks sooner, lower --drain-timeout or --stop-grace-period."]
        case .preparation where context.now - task.status.timestamp >= Self.slowPreparation:
            finding.remedies = [
                "Check that node \(node) reaches the registry and any storage, and read its swarmd log."
            ]
        case .sidecar:
            finding.remedies = task.neededSidecars.map { "See `swarmctl explain \(Wording.quoted($0.name))`." }
        case .readiness:
            finding.remedies = ["Fix the application, or the probe (--ready-http, --ready-tcp or --ready-cmd)."]
        case .unhealthy, .failingCheck: finding.remedies = [TaskEnding.healthRemedy]
        case .healthCheck where task.status.failingCheck != nil: finding.remedies = [TaskEnding.healthRemedy]
        case .routing:
            let limit = Wording.duration(DrainSettings.confirmationTimeout)
            finding.details = ["The leader waits up to \(limit) for a node that does not confirm the change."]
        case .quarantine:
            let target = task.quarantine?.isInherited == true ? Wording.quoted(service) : task.id
            finding.details.append("A quarantined task is not stopped by updates, scaling or drains.")
            finding.remedies = ["End the quarantine with `swarmctl quarantine --release \(target)`."]
        case .silentNode, .downNode: finding.remedies = ["See `swarmctl explain --type node \(node)`."]
        default: break
        }
    }
}
