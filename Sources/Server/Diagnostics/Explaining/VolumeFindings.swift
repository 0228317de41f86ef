import Orchestration
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Where the tracked volumes of a service, a task or a node are, what is being done with them, and what has failed.
struct VolumeFindings {
    let context: ExplainContext

    func findings(of service: Service, slots: [Int], template: TaskSpec? = nil) -> [ExplainFinding] {
        let index: VolumeIndex = context.store.volumes
        guard !index.mounts(of: service.id).isEmpty || index.slots.has(service.id) || template != nil else { return [] }
        let names: [String] = slots.flatMap { context.store.trackedVolumes(of: service, slot: $0, in: template) }
        let volumes: [VolumeText] = context.volumes(named: names)
        let overview: ExplainFinding? = finding(
            .info, "volumes", "the swarm tracks \(Wording.count(volumes.count, "volume"))", volumes
        ) { "\($0.place), \($0.lastBackup)" }
        return activity(of: volumes) + [overview, separate(service, slots: slots)].compactMap(\.self)
    }

    /// The verdicts of the service's mounts. Only a schedule that saves nothing is a problem.
    func mounts(of service: Service) -> [ExplainFinding] {
        let verdicts: [MountVerdict] = MountJudge(service, context.volumeFacts).verdicts().filter { verdict in
            context.store.volumes[verdict.source].map { context.audience.seesStack($0.stack) } ?? true
        }
        guard !verdicts.isEmpty else { return [] }
        var all: ExplainFinding = context.finding(
            .info, .volumes, "mounts", "the service has \(Wording.count(verdicts.count, "mount"))")
        all.details = context.lines(verdicts) { "\($0.subject): \($0.text)" }
        let shorter: [ShorterRetention] = ShorterRetention.all(of: service.spec, in: context.store)
            .filter { context.audience.seesStack(context.store.volumes[$0.volume]?.stack) }
        let faster: [FasterSchedule] = FasterSchedule.all(of: service.spec, in: context.store)
            .filter { context.audience.seesStack(context.store.volumes[$0.volume]?.stack) }
        var risks: ExplainFinding =
            verdicts.hasIdleSchedule
            ? context.finding(.problem, .volumes, "backup-idle", "backup.schedule saves nothing")
            : context.finding(.info, .volumes, "data-at-risk", "some of its data is at risk")
        risks.details = context.lines(verdicts.flatMap(\.warnings) + shorter.map(\.text) + faster.map(\.text)) { $0 }
        return risks.details.isEmpty ? [all] : [risks, all]
    }

    func findings(of node: Node) -> [ExplainFinding] {
        let held: [VolumeText] = context.volumes(named: context.store.volumes.owned(by: node.id).map(\.name))
        let incoming: [String] = context.store.volumes.activeOperations.filter { $0.node == node.id }.flatMap(\.names)
        let overview: ExplainFinding? = finding(
            .info, "volumes", "the node holds the data of \(Wording.count(held.count, "volume"))", held
        ) { "\($0.place), \($0.lastBackup)" }
        let lost: [VolumeText] = held.filter { $0.health.isAwaited }
        var choice: ExplainFinding? = finding(
            .problem, "volume-lost", "tasks wait for \(Wording.count(lost.count, "lost volume"))", lost, \.place)
        choice?.remedies = context.choices(for: lost)
        let all: [VolumeText] = context.volumes(named: held.map(\.volume.name) + incoming)
        return [choice].compactMap(\.self) + activity(of: all) + [overview].compactMap(\.self)
    }

    private func activity(of volumes: [VolumeText]) -> [ExplainFinding] {
        let kinds: [(VolumeOperation.Action, ExplainFinding.Severity)] = [
            (.move, .waiting), (.restore, .waiting), (.backup, .info),
        ]
        let operations: [ExplainFinding?] = kinds.map { action, severity in
            let busy: [VolumeText] = volumes.filter { $0.operation?.action == action }
            var finding: ExplainFinding? = finding(
                severity, "volume-\(action.rawValue)",
                "a \(action.rawValue) of \(Wording.count(busy.count, "volume")) is in progress", busy
            ) { $0.progress ?? "" }
            finding?.remedies = busy.prefix(1).map {
                "Follow it with \($0.command("status")), or end it with \($0.command("cancel"))."
            }
            return finding
        }
        return (operations + [failedMoves(of: volumes), failedBackups(of: volumes), failedVerifications(of: volumes)])
            .compactMap(\.self)
    }

    private func failedMoves(of volumes: [VolumeText]) -> ExplainFinding? {
        let failed: [VolumeText] = volumes.filter { $0.volume.moveFailure != nil && !$0.health.isLost }
        let stuck: [VolumeText] = failed.filter { $0.health.failingMove != nil }
        var finding: ExplainFinding? = finding(
            stuck.isEmpty ? .info : .problem, "volume-move-failed",
            "the last move of \(Wording.count(failed.count, "volume")) failed", failed
        ) { text in
            [text.volume.moveFailure.map { text.description(of: $0) + "." }, text.nextAttempt].compactMap(\.self)
                .joined(separator: " ")
        }
        let staying: [SwarmTask] = stuck.flatMap(\.health.tasks).filter { task in
            task.status.state == .running && context.audience.seesTask(task)
                && context.store.nodes[task.nodeID ?? ""]?.spec.availability == "drain"
        }
        finding?.details += context.lines(staying.sortedByName.map(context.labelWithNode).withoutRepeats) {
            "\($0) keeps running on the drained node until its data has moved."
        }
        finding?.remedies = context.first(stuck).map(\.moveRemedy)
        return finding
    }

    /// A failure on request has been shown to its caller, so only a scheduled volume has a problem.
    private func failedBackups(of volumes: [VolumeText]) -> ExplainFinding? {
        let failed: [VolumeText] = volumes.filter { $0.health.failedBackup != nil }
        var finding: ExplainFinding? = finding(
            failed.contains { $0.health.backupDue != nil } ? .problem : .info, "volume-backup-failed",
            "the last backup of \(Wording.count(failed.count, "volume")) failed", failed
        ) { text in
            text.health.failedBackup.map { text.description(of: $0, showsError: context.audience.seesOutput) } ?? ""
        }
        finding?.remedies = context.first(failed).compactMap { $0.health.failedBackup.map($0.remedy) }
        return finding
    }

    private func failedVerifications(of volumes: [VolumeText]) -> ExplainFinding? {
        let failed: [VolumeText] = volumes.filter { $0.volume.failedVerification != nil }
        var finding: ExplainFinding? = finding(
            failed.contains { $0.health.verificationDue != nil } ? .problem : .info, "volume-verification-failed",
            "the last verification of \(Wording.count(failed.count, "volume")) failed", failed
        ) { text in
            text.volume.failedVerification.map { text.description(of: $0, showsOutput: context.audience.seesOutput) }
                ?? ""
        }
        finding?.remedies = context.first(failed).map(\.verificationRemedy)
        return finding
    }

    private func separate(_ service: Service, slots: [Int]) -> ExplainFinding? {
        let names: [String] = context.store.volumes.mounts(of: service.id).flatMap { slots.map($0.name(inSlot:)) }
        let volumes: [VolumeText] = context.volumes(named: names).filter {
            context.store.isSeparate(service, from: $0.volume)
        }
        var finding: ExplainFinding? = finding(
            .info, "volume-separate", "the service uses a separate copy of \(Wording.count(volumes.count, "volume"))",
            volumes
        ) { "The tracked \($0.place)." }
        finding?.details.append(
            "The service uses its own node's volume of that name, which the swarm does not protect, move or back up.")
        finding?.remedies = ["To have it tracked, give it a name of its own, and copy the data there."]
        return finding
    }

    /// Nil without volumes.
    private func finding(
        _ severity: ExplainFinding.Severity, _ reason: String, _ message: String, _ volumes: [VolumeText],
        _ line: (VolumeText) -> String
    ) -> ExplainFinding? {
        guard !volumes.isEmpty else { return nil }
        var finding: ExplainFinding = context.finding(severity, .volumes, reason, message)
        finding.details = context.lines(volumes, line)
        return finding
    }
}

extension ExplainContext {
    /// Those that have a record which the caller may see, by name.
    func volumes(named names: [String]) -> [VolumeText] {
        Wording.sorted(names.withoutRepeats).compactMap { store.volumes[$0] }
            .filter { !$0.isExternal && audience.seesStack($0.stack) }.map { VolumeText($0, volumeFacts, at: now) }
    }

    /// The names of the task's volumes that have a record, whatever their stack.
    func volumeNames(of task: SwarmTask) -> [String] {
        guard let service = store.services[task.serviceID ?? ""], let slot = task.slot else { return [] }
        let names: [String] =
            store.trackedVolumes(of: service, slot: slot, in: task.spec) + store.trackedVolumes(ofCommand: service)
        return names.filter { store.volumes[$0] != nil }
    }

    func choices(for lost: [VolumeText]) -> [String] { first(lost).flatMap(\.choices).withoutRepeats }
}
