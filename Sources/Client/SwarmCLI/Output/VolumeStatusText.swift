import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// What `volume status` prints.
struct VolumeStatusText {
    let now: Timestamp

    func listing(_ volumes: [VolumeStatus]) -> Listing {
        Listing(
            columns: [
                Column("Name", "VOLUME NAME"), Column("Stack", "STACK"), Column("Node", "NODE"),
                Column("State", "STATE"), Column("Generation", "GENERATION"), Column("Size", "SIZE"),
                Column("Users", "USERS"), Column("OldCopies", "OLD COPIES"), Column("LastBackup", "LAST BACKUP"),
                Column("Snapshot", "SNAPSHOT"), Column("OnLoss", "ON LOSS"), Column("Operation", "OPERATION"),
                Column("Error", "ERROR"), Column("Verified", "VERIFIED"), Column("Data", "DATA"),
                Column("Backup", "BACKUP"), Column("LastBackupAt", "BACKED UP AT"), Column("VerifiedAt", "VERIFIED AT"),
                Column("VerifiedSnapshot", "VERIFIED SNAPSHOT"), Column("Check", "CHECK"),
                Column("BackupFailedAt", "BACKUP FAILED AT"), Column("VerifyFailedAt", "VERIFY FAILED AT"),
            ], shown: ["Name", "Node", "State", "Size", "Users", "OldCopies", "LastBackup", "Verified", "Data"],
            quietKey: "Name",
            rows: volumes.sorted { NaturalOrder.precedes($0.name, $1.name) }.map(row))
    }

    private func row(_ volume: VolumeStatus) -> [String: JSONValue] {
        let backups: [String?] = [
            volume.lastBackup.map { ago($0.endedAt) }, volume.failedBackup.map { _ in "(latest failed)" },
        ]
        let proofs: [String?] = [
            volume.lastVerification.map { ago($0.time) + ($0.check == .start ? " (start only)" : "") },
            volume.failedVerification.map { _ in "(latest failed)" },
        ]
        let mounts: [MountVerdict] = volume.mounts ?? []
        let error: String? = volume.failedMove?.error ?? volume.failedBackup?.error ?? volume.failedVerification?.error
        let cells: [String: String?] = [
            "Name": volume.name, "Stack": volume.stack, "Node": volume.node, "State": volume.state.rawValue,
            "Generation": volume.generation.map { String($0) }, "Size": volume.size.map(Size.human),
            "Users": volume.users.isEmpty
                ? Self.formerUse(of: volume).map { "(was \($0))" } : volume.users.map(\.name).joined(separator: ","),
            "OldCopies": volume.oldCopies.map(\.id).joined(separator: ","),
            "LastBackup": backups.compactMap(\.self).joined(separator: " "), "Snapshot": volume.lastBackup?.snapshot,
            "OnLoss": volume.onLoss?.rawValue, "Operation": volume.operation?.progressLine(showsBytes: true).text,
            "Error": error, "Verified": proofs.compactMap(\.self).joined(separator: " "),
            "Data": Set(mounts.map(\.fate.text)).sorted().joined(separator: ", "),
            "Backup": Set(mounts.map(\.backupText)).sorted().joined(separator: ", "),
        ]
        let dated: [String: String?] = [
            "LastBackupAt": volume.lastBackup?.endedAt.description,
            "VerifiedAt": volume.lastVerification?.time.description,
            "VerifiedSnapshot": volume.lastVerification?.snapshot, "Check": volume.lastVerification?.check?.text,
            "BackupFailedAt": volume.failedBackup?.endedAt.description,
            "VerifyFailedAt": volume.failedVerification?.time.description,
        ]
        return cells.merging(dated) { $1 }.mapValues { .string(($0 ?? "").printable) }
    }

    /// What follows the table if one volume was named.
    func details(of volume: VolumeStatus) -> String {
        var facts: [(String, String?)] = [
            ("Generation", volume.generation.map { String($0) }), ("On loss", volume.onLoss?.rawValue),
        ]
        facts += volume.users.map { ("User", Self.describe($0)) }
        facts += (volume.mounts ?? []).map { ("Mount", "\($0.service) at \($0.path): \($0.text)") }
        facts += [
            ("In progress", volume.operation.map { "\($0.progressLine(showsBytes: true).text) (\($0.cause))" }),
            ("Failed move", volume.failedMove.map { "to \($0.node), \(ago($0.time)): \($0.error)" }),
            ("Last backup", volume.lastBackup.map(describe)), ("Failed backup", volume.failedBackup.map(describe)),
        ]
        facts.append(("In progress", volume.verification?.progressLine(showsBytes: true).text))
        facts.append(("Verified", volume.lastVerification.map(describe)))
        facts.append(("Not verified", volume.failedVerification.map(describe)))
        facts += volume.otherCopies.map { copy in
            let size: String? = copy.isEmpty ? "empty" : copy.size.map(Size.human)
            return ("Also on", Self.join([copy.node, size, copy.generation.map { "generation \($0)" }]))
        }
        let lines: [String] = facts.compactMap { title, text in text.map { "\(title):".padded(15) + $0.printable } }
        let blocks: [[String]] = [lines, oldCopies(of: volume), Self.choices(for: volume)]
        return blocks.filter { !$0.isEmpty }.map { "\n" + $0.joined(separator: "\n") + "\n" }.joined()
    }

    private func oldCopies(of volume: VolumeStatus) -> [String] {
        guard !volume.oldCopies.isEmpty else { return [] }
        let rows: [[String]] = volume.oldCopies.map { copy in
            let expiry: String =
                copy.expiresAt.map { $0 > now ? "in " + Age.text($0 - now).lowercasedFirst : "due" }
                ?? "never"
            return [copy.id, copy.node, copy.size.map(Size.human) ?? "", ago(copy.setAsideAt), expiry, copy.path]
                .map(\.printable)
        }
        return [String(Table([["OLD COPY", "NODE", "SIZE", "SET ASIDE", "EXPIRES", "PATH"]] + rows).text.dropLast())]
    }

    /// Only this tells the old copies of unnamed volumes apart.
    private static func formerUse(of volume: VolumeStatus) -> String? {
        volume.oldCopies.lazy.compactMap { copy in copy.service.map { "\($0) at \(copy.mountPath ?? "")" } }.first
    }

    private static func choices(for volume: VolumeStatus) -> [String] {
        guard volume.state == .lost || volume.state == .missing else { return [] }
        let (name, node): (String, String) = (volume.name.printable, (volume.node ?? "").printable)
        var lines: [String] = [
            volume.state == .lost
                ? "The data is on node \(node), which is down or removed. Wait for that node, or choose:"
                : "Node \(node) no longer has the data. Choose:",
            "  swarmctl volume restore \(name)", "  swarmctl volume start-empty \(name)",
        ]
        if volume.otherCopies.contains(where: { !$0.isEmpty }) {
            lines.append("  swarmctl volume adopt --node NODE \(name)")
        }
        if !volume.oldCopies.isEmpty { lines.append("  swarmctl volume restore --copy ID \(name)") }
        return lines
    }

    private static func describe(_ user: VolumeStatus.User) -> String {
        join([
            user.name, user.isReadOnly ? "read-only" : nil, user.follows ? nil : "uses its own node's copy",
            user.isRunning ? "running" : "not running",
        ]) + (user.error.map { ": \($0)" } ?? "")
    }

    private func describe(_ backup: VolumeStatus.Backup) -> String {
        Self.join([
            ago(backup.endedAt), "target \(backup.target)", "mode \(backup.mode.rawValue)",
            backup.snapshot.map { "snapshot \($0)" }, backup.size.map(Size.human),
        ]) + ((backup.error ?? backup.warning).map { ": \($0)" } ?? "")
    }

    private func describe(_ result: VolumeStatus.Verification) -> String {
        "\(ago(result.time)), snapshot \(result.snapshot): \(result.error ?? result.check?.text ?? "")"
    }

    private func ago(_ time: Timestamp) -> String { Age.text(max(.zero, now - time)) + " ago" }
    private static func join(_ parts: [String?]) -> String { parts.compactMap(\.self).joined(separator: ", ") }
}

extension VolumeOperationStatus {
    /// Such as `move of db_data to node2`.
    var subject: String {
        "\(action.noun) of \(volumes.joined(separator: ", ")) \(action == .move ? "to" : "on") \(node)"
    }

    /// Without the bytes, the text changes only with the phase or a wait.
    func progressLine(showsBytes: Bool) -> ProgressLine {
        if let progress, progress.isWaiting == true {
            return ProgressLine("volume " + id, "\(subject): \(progress.activity)")
        }
        var text: String = "\(subject): \(step)"
        if showsBytes, let progress {
            let total: String = progress.totalBytes.map { " of " + Size.human($0) } ?? ""
            text += " [\(progress.activity) \(Size.human(progress.bytes))\(total)]"
        }
        return ProgressLine("volume " + id, text)
    }

    var resultLines: [String] {
        volumes.map { name in
            switch action {
            case .move: "Moved \(name) to \(node)"
            case .restore: "Restored \(name) on \(node)"
            case .verify:
                snapshots[name].map { "Verified snapshot \($0) of \(name): \(check?.text ?? "")" }
                    ?? "Not verified: \(name), which that backup does not include"
            case .backup: "Backed up \(name)" + (snapshots[name].map { " as snapshot \($0)" } ?? "")
            }
        }
    }

    private var step: String {
        let stopped: [String] = interrupted.filter { !$0.isRunning }.map(\.name)
        return switch (phase, action) {
        case (.preparing, .verify): "restoring and checking a scratch copy"
        case (.preparing, .restore): "reading the data"
        case (.preparing, .backup) where mode != .stop: "saving the data"
        case (.preparing, _): "first pass"
        case (.stopping, _): "stopping the tasks"
        case (.finishing, _): "final pass"
        case (.uploading, _): "uploading"
        case (.completed, _): stopped.isEmpty ? "completed" : "starting " + stopped.joined(separator: ", ")
        case (.failed, _): "failed"
        }
    }
}
