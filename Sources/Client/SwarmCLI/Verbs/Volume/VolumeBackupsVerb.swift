import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl volume backups`.
enum VolumeBackupsVerb {
    static let command = Command(
        "backups", "List a volume's snapshots and its failed backups", usage: "[OPTIONS] VOLUME",
        arguments: .exactly(1),
        flags: [
            ListFlags.format, Flag("quiet", short: "q", .bool, "Only display the IDs of snapshots"),
            Flag("target", .string, "Backup target (default: the one that the volume uses)"),
        ]
    ) { invocation in
        let list: VolumeBackupList = try await invocation.client.get(
            "/swarmd/volumes/\(invocation.arguments[0])/backups",
            invocation.flag("target").map { ["target": $0] } ?? [:]
        )
        let isQuiet: Bool = invocation.isOn("quiet")
        invocation.console.write(
            try listing(list, withFailures: !isQuiet).render(format: invocation.flag("format"), quiet: isQuiet))
        if let reason = list.error { throw CommandFailure(reason.printable) }
    }

    static func listing(_ list: VolumeBackupList, withFailures: Bool) -> Listing {
        let columns: [Column] = [
            Column("ID", "SNAPSHOT"), Column("Time", "TIME"), Column("Target", "TARGET"), Column("Mode", "MODE"),
            Column("Size", "SIZE"), Column("Status", "STATUS"), Column("Series", "SERIES"),
        ]
        let rows: [[String: JSONValue]] = list.backups.filter { withFailures || $0.id != nil }.map { entry in
            let notes: [String?] = [
                entry.error.map { "failed: " + $0 } ?? "ok", entry.otherSwarm.map { "from swarm " + $0 }, entry.warning,
            ]
            let series: [String?] = [
                entry.id == nil ? nil : entry.series ?? "earlier release", entry.isPinned == true ? "pinned" : nil,
                entry.otherVolume.map { "volume " + $0 }, entry.removedBy.map { "backup.keep=\($0) would remove it" },
            ]
            let cells: [String: String] = [
                "ID": String(entry.id?.prefix(8) ?? ""), "Target": list.target, "Mode": entry.mode,
                "Time": entry.time.inWholeSeconds.description,
                "Series": series.compactMap(\.self).joined(separator: "; "),
                "Size": entry.bytes.map(Size.human) ?? "", "Status": notes.compactMap(\.self).joined(separator: "; "),
            ]
            return cells.mapValues { .string($0.printable) }
        }
        return Listing(columns: columns, shown: columns.map(\.key), rows: rows)
    }
}
