import Orchestration
package import Reports
package import Store
package import SwarmCore
package import SwarmModel
import SwarmNode

/// What `swarmctl doctor` says about tracked volumes on a node of a swarm.
///
/// The findings belong to the check `disk`.
package struct VolumeChecks {
    package static let programs: [String] = ["rsync", "restic"]
    /// For each kind of finding about single volumes.
    private static let maximumFindings: Int = 5

    private let node: ObjectID
    private let tasks: [SwarmTask]
    private let store: ObjectStore?
    private let missingPrograms: [String]
    private let now: Timestamp

    /// `tasks` are the node's own. A worker has no store.
    package init(node: ObjectID, tasks: [SwarmTask], store: ObjectStore?, missingPrograms: [String], at now: Timestamp)
    {
        (self.node, self.store, self.missingPrograms, self.now) = (node, store, missingPrograms, now)
        self.tasks = tasks.filter { $0.isWanted && !$0.hasEnded && $0.volumeClaims?.isEmpty == false }
    }

    package var findings: [Finding] {
        guard let store else { return programFindings }
        let facts: VolumeFacts = VolumeFacts(store)
        let volumes: [VolumeText] = store.volumes.all.map { VolumeText($0, facts, at: now) }
        let groups: [[Finding]] = [
            volumes.compactMap(loss), volumes.compactMap(move), volumes.compactMap(backup),
            volumes.compactMap(backupWarning), volumes.compactMap(verification), dataOnDrainedNodes(in: store),
            volumes.flatMap { ShorterRetention.all(of: $0.volume, in: store) }.map {
                .note(.disk, $0.text, remedy: "`swarmctl volume backups \($0.volume)` shows what would go")
            },
            volumes.flatMap { FasterSchedule.all(of: $0.volume, in: store) }.map {
                .note(.disk, $0.text, remedy: "confirm it, or restore the former schedule")
            },
        ]
        return programFindings + settings(of: store, volumes) + (groups + mounts(facts)).flatMap(shortened)
    }

    /// The verdicts' warnings, and the data that no one has asked to back up.
    private func mounts(_ facts: VolumeFacts) -> [[Finding]] {
        var (risks, unsaved): ([Finding], [Finding]) = ([], [])
        for service in facts.store.services.sorted {
            let verdicts: [MountVerdict] = MountJudge(service, facts).verdicts()
            let isIdle: Bool = verdicts.hasIdleSchedule
            let more: String = "see `swarmctl explain \(service.spec.name)`"
            risks += verdicts.flatMap(\.warnings).map { finding(isProblem: isIdle, $0, more) }
            unsaved += verdicts.filter { $0.holdsData && $0.backup == .notAsked && $0.warnings.isEmpty }.map {
                let remedy: String =
                    $0.fate == .followsTask ? "if you need it, set backup.target and backup.schedule" : more
                return .note(.disk, "service \($0.service): \($0.subject): \($0.text)", remedy: remedy)
            }
        }
        return [risks, unsaved]
    }

    /// A drained node's machine is often deleted next.
    private func dataOnDrainedNodes(in store: ObjectStore) -> [Finding] {
        store.nodes.sorted.filter { $0.spec.availability == "drain" && $0.status.state == "ready" }.flatMap { node in
            store.dataLeftBehind(on: node.id).map {
                .note(
                    .disk, "the drained node \(node.displayName) has the only copy of \($0.subject)", remedy: $0.remedy)
            }
        }
    }

    private func verification(_ text: VolumeText) -> Finding? {
        guard let failure = text.volume.failedVerification else { return nil }
        return finding(
            isProblem: text.health.verificationDue != nil, text.description(of: failure, showsOutput: true),
            text.verificationRemedy)
    }

    private var programFindings: [Finding] {
        let hasFailedMove: Bool =
            store?.volumes.all.contains { $0.moveFailure?.target == node && $0.node != node } == true
        let needsRsync: Bool = !tasks.isEmpty && store?.nodes.count != 1 || hasFailedMove
        let needsRestic: Bool = tasks.contains { $0.options.backupTarget != nil }
        return missingPrograms.map { program in
            let (isNeeded, work): (Bool, String) =
                program == "rsync" ? (needsRsync, "move to or from") : (needsRestic, "be backed up or restored on")
            return finding(
                isProblem: isNeeded, "\(program) is not installed, so volumes cannot \(work) this node",
                "run `apt-get install \(program)`")
        }
    }

    private func settings(of store: ObjectStore, _ volumes: [VolumeText]) -> [Finding] {
        var findings: [Finding] = []
        let limit: Int = TrackedVolume.maximumCount
        if volumes.count >= limit - limit / 10 {
            findings.append(
                finding(
                    isProblem: volumes.count >= limit,
                    "the swarm tracks \(volumes.count) of at most \(limit) volumes, and does not protect further ones",
                    "find unused volumes with `swarmctl volume status`, and run `swarmctl volume rm` on their nodes"))
        }
        return findings
    }

    private func loss(_ text: VolumeText) -> Finding? {
        guard text.health.isLost else { return nil }
        let isAwaited: Bool = text.health.isAwaited
        let hold: String = text.verdict.text.map { "; " + $0 } ?? ""
        return finding(
            isProblem: isAwaited, text.place + (isAwaited ? ", and a task waits for it" : "") + hold,
            text.choices.joined(separator: " "))
    }

    private func move(_ text: VolumeText) -> Finding? {
        guard let failure = text.health.failingMove else { return nil }
        let remedy: String = [text.moveRemedy, text.nextAttempt].compactMap(\.self).joined(separator: " ")
        return finding(isProblem: true, text.description(of: failure), remedy)
    }

    private func backup(_ text: VolumeText) -> Finding? {
        guard let failure = text.health.failedBackup else { return nil }
        return finding(
            isProblem: text.health.backupDue != nil, text.description(of: failure, showsError: true),
            text.remedy(for: failure))
    }

    /// Such as a retention that stays put off.
    private func backupWarning(_ text: VolumeText) -> Finding? {
        guard let backup = text.volume.lastGoodBackup, let warning = backup.warning else { return nil }
        return .note(
            .disk, "the last backup of volume \(text.volume.name) to \(backup.target) has a warning: \(warning)",
            remedy: "see \(text.command("backups")). `swarmctl volume cancel` ends a backup that hangs")
    }

    private func shortened(_ findings: [Finding]) -> [Finding] {
        guard findings.count > Self.maximumFindings else { return findings }
        let ordered: [Finding] = findings.filter { $0.status == .problem } + findings.filter { $0.status != .problem }
        let rest: String = "and \(Wording.count(findings.count - Self.maximumFindings, "more volume")) like these"
        return ordered.prefix(Self.maximumFindings) + [.note(.disk, rest, remedy: "see `swarmctl volume status`")]
    }

    private func finding(isProblem: Bool, _ message: String, _ remedy: String) -> Finding {
        isProblem ? .problem(.disk, message, remedy: remedy) : .note(.disk, message, remedy: remedy)
    }
}
