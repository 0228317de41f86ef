import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// What `explain` and `doctor` say about a tracked volume.
struct VolumeText {
    let health: VolumeHealth
    let store: ObjectStore
    let now: Timestamp

    init(_ volume: TrackedVolume, _ facts: VolumeFacts, at now: Timestamp) {
        (health, store, self.now) = (VolumeHealth(of: volume, facts), facts.store, now)
    }

    var volume: TrackedVolume { health.volume }
    var operation: VolumeOperation? { store.volumes.activeOperation(on: volume.name) }
    var isSticky: Bool { health.services.contains { $0.spec.options.placementSticky } }
    private var owner: Node? { store.nodes[volume.node ?? ""] }
    private var node: String { owner?.displayName ?? (volume.hostname.isEmpty ? volume.node ?? "" : volume.hostname) }

    /// `swarmctl volume WORDS VOLUME`, in backticks.
    func command(_ words: String) -> String { "`swarmctl volume \(words) \(Wording.quoted(volume.name))`" }

    var place: String {
        guard volume.node != nil else { return "volume \(volume.name) has no node yet" }
        return switch store.loss(of: volume) {
        case nil: "volume \(volume.name) is on \(node)"
        case .down: "volume \(volume.name) is on \(node), which is down"
        case .removed: "volume \(volume.name) is on \(node), which has been removed"
        case .missing: "volume \(volume.name) is missing from \(node)"
        }
    }

    var lastBackup: String {
        (volume.lastGoodBackup.map { "backed up to \($0.target) \(ago($0.startedAt))" } ?? "never backed up")
            + (volume.lastVerification.map { ", verified \(ago($0.time))" } ?? "")
    }

    /// For lost data: wait, restore, or start empty.
    var choices: [String] {
        let warning: String = volume.primarySince == nil ? "" : " It is that of the last primary, and so the newest."
        return [waiting, restoring, "Give the data up with \(command("start-empty")).\(warning)"]
    }

    var verdict: LossVerdict { LossVerdict(of: volume, in: store) }

    /// The place of data that is out of reach, and until when it is kept.
    var loss: String {
        place
            + (verdict.text.map { "; " + $0 } ?? volume.restoreObstacle.map { ", and is not restored because " + $0 }
                ?? "")
    }

    private var waiting: String {
        guard let owner else { return "Let \(node) join the swarm again, with its data directory." }
        if owner.isDown { return "Wait for \(node) to return, or let it join the swarm again with its data directory." }
        return "Put the volume's directory back on \(node), or use what a node has under this name with "
            + "\(command("adopt --node NODE"))."
    }

    private var restoring: String {
        guard let backup = BackupCoverage(store).withSharedResults(volume).lastGoodBackup else {
            return "The swarm knows no backup of \(volume.name). If a target has one, restore it with "
                + "\(command("restore --target NAME"))."
        }
        return "Restore the last good backup, from \(ago(backup.startedAt)), with "
            + "\(command("restore --target " + Wording.quoted(backup.target))). It lacks later changes."
    }

    /// Nil without an active operation.
    var progress: String? {
        guard let operation else { return nil }
        let worker: String = store.name(ofNode: operation.node)
        let work: String =
            switch operation.action {
            case .move: "is moving from \(node) to \(worker)"
            case .backup: "is being backed up to \(operation.backup?.target ?? "its target")"
            case .restore: "is being restored on \(worker)"
            case .verify: "is being verified on \(worker)"
            }
        let step: String =
            switch operation.phase {
            case .stopping: "its tasks are stopping"
            case .finishing: "its tasks are stopped for the final pass"
            case .uploading: "the snapshot is being uploaded"
            case .preparing where operation.action != .move: "it is running or waiting for its turn"
            default: "the data is being copied"
            }
        return "volume \(volume.name) \(work), begun \(ago(operation.startedAt)) (\(operation.cause)): \(step)"
    }

    func description(of failure: TrackedVolume.MoveFailure) -> String {
        "\(Wording.count(failure.count, "move")) of volume \(volume.name) failed, the last to "
            + "\(store.name(ofNode: failure.target)) \(ago(failure.time)): \(failure.reason)"
    }

    /// Nil unless the swarm tries a failed move again by itself.
    var nextAttempt: String? {
        guard let failure = health.failingMove, !isSticky else { return nil }
        if operation?.action == .move { return "The next attempt has begun." }
        if failure.rulesOut(failure.target) {
            return "It has stopped the tasks for nothing, so it is not tried there again."
        }
        guard failure.retryTime > now else { return "The next attempt begins once a node suits its services." }
        return "The next attempt is in \(Wording.duration(failure.retryTime - now))."
    }

    var moveRemedy: String { "Fix the cause, or choose another node with \(command("move --node NODE"))." }

    /// The error may quote the output of a backup command.
    func description(of failure: BackupResult, showsError: Bool) -> String {
        "the backup of volume \(volume.name) to \(failure.target) failed \(ago(failure.endedAt))"
            + (showsError ? ": \(failure.error ?? "")" : "")
    }

    func description(of failure: VerificationResult, showsOutput: Bool) -> String {
        "the verification of snapshot \(failure.snapshot) of volume \(volume.name) failed \(ago(failure.time)): "
            + (failure.error(withOutput: showsOutput) ?? "")
    }

    var verificationRemedy: String {
        "Fix the cause, and run \(command("verify")). If the data is damaged, pin an older snapshot."
    }

    func remedy(for failure: BackupResult) -> String {
        "Fix the cause, and run \(command("backup --target " + Wording.quoted(failure.target)))."
    }

    private func ago(_ time: Timestamp) -> String { Wording.duration(now - time) + " ago" }
}
