import FoundationEssentials
import SwarmClient
import SwarmCore
import SwarmModel

/// The backup that `swarm upgrade` writes on the client's machine before it changes a node.
///
/// With its passphrase it controls the swarm, so it lasts only until the upgrade has succeeded.
struct UpgradeBackup {
    static let flags: [Flag] = [
        Flag(
            "backup-dir", .string, "Directory for the backup, which is deleted after success",
            default: "\"~/.local/state/swarmd\""
        ).offering(.files),
        Flag("passphrase-file", .string, "File with the backup's passphrase; by default a new one is saved beside it")
            .offering(.files),
    ]

    private let directory: String
    /// The files of every attempt at this upgrade begin with it.
    private let prefix: String
    private let files: [String]

    /// What a failure says about the files.
    var advice: String {
        "Kept until the upgrade succeeds: \(files.joined(separator: " and "))."
    }

    /// Once all nodes are upgraded, the files of the attempts that failed go too.
    func remove(isComplete: Bool, _ console: Console) {
        let names = isComplete ? (try? LocalFile.names(in: directory)) ?? [] : []
        let earlier = names.filter(isOfThisUpgrade).map { directory + "/" + $0 }
        var deleted: [String] = []
        for path in Set(files + earlier).sorted() where LocalFile.isPlain(path) == true {
            do {
                try FileManager.default.removeItem(atPath: path)
                deleted.append(path)
            } catch {
                console.complain("Warning: cannot delete \(path), which gives access to the swarm. Delete it yourself.")
            }
        }
        if !deleted.isEmpty { console.print("Deleted \(deleted.joined(separator: ", ")).") }
    }

    private func isOfThisUpgrade(_ name: String) -> Bool {
        name.hasPrefix(prefix)
            && [".backup", ".passphrase"].contains(name.dropFirst(prefix.count).drop(while: \.isNumber))
    }

    static func write(of cluster: Cluster, for version: String, _ invocation: Invocation) async throws -> UpgradeBackup
    {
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
        let prefix = "upgrade-\(id)-to-\(version.replacing("/", with: "_"))-at-"
        let base: String = "\(directory)/\(prefix)\(WallClock.nanoseconds / 1_000_000)"
        try PrivateFile.createDirectory(directory)
        if isGenerated { try PrivateFile.write(passphrase, to: base + ".passphrase") }
        try PrivateFile.write(file, to: base + ".backup")
        invocation.console.print("Backup written to \(base).backup. It contains no volumes.")
        if isGenerated {
            invocation.console.print(
                "Its passphrase is in \(base).passphrase. Anyone with both files controls the swarm.")
        }
        let files = [base + ".backup"] + (isGenerated ? [base + ".passphrase"] : [])
        return UpgradeBackup(directory: directory, prefix: prefix, files: files)
    }
}
