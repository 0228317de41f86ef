import SwarmClient
import SwarmCore
import SwarmModel

/// The backup that `swarm upgrade` writes on the client's machine before it changes a node.
enum UpgradeBackup {
    static let flags: [Flag] = [
        Flag("backup-dir", .string, "Directory for the backup", default: "\"~/.local/state/swarmd\"").offering(.files),
        Flag("passphrase-file", .string, "File with the backup's passphrase; by default a new one is saved beside it")
            .offering(.files),
    ]

    static func write(of cluster: Cluster, _ invocation: Invocation) async throws {
        let home: String = invocation.environment["HOME"] ?? "/root"
        let directory: String = invocation.flag("backup-dir") ?? home + "/.local/state/swarmd"
        let isGenerated: Bool = invocation.flag("passphrase-file") == nil
        let passphrase: [UInt8] =
            isGenerated
            ? Base64.encode((0..<24).map { _ in UInt8.random(in: .min ... .max) })
            : try SwarmBackup.passphrase(invocation)
        let (file, mayLag): ([UInt8], Bool) = try await invocation.client.backup(passphrase: passphrase)
        guard !mayLag else { throw CommandFailure("no quorum confirmed the backup. See `swarmctl node ls`.") }
        // A resumed upgrade must not replace the backup of the first attempt.
        let id: String = cluster.id.filter { $0.isLetter || $0.isNumber }
        let base: String = "\(directory)/upgrade-\(id)-\(WallClock.nanoseconds / 1_000_000)"
        try PrivateFile.createDirectory(directory)
        if isGenerated { try PrivateFile.write(passphrase, to: base + ".passphrase") }
        try PrivateFile.write(file, to: base + ".backup")
        invocation.console.print("Backup written to \(base).backup. It contains no volumes.")
        guard isGenerated else { return }
        invocation.console.print("Its passphrase is in \(base).passphrase. Anyone with both files controls the swarm.")
    }
}
