import APITypes
import Glibc
import SwarmClient
import SwarmCore

/// `swarmctl swarm backup` and `swarmctl swarm restore`. The file is on the client's machine.
enum SwarmBackup {
    /// Keeps the request's header small. The daemon applies the exact limit.
    private static let passphraseFileBytesMax = 2048
    private static let passphraseFlag = Flag(
        "passphrase-file", .string, "File that holds the backup's passphrase, or \"-\" for standard input (required)"
    ).offering(.files)
    private static let lagWarning =
        "Warning: no quorum confirmed this manager's state, so the backup may lag behind the latest changes."

    static let backup = Command(
        "backup", "Write the swarm's state to an encrypted file", usage: "[OPTIONS] [FILE]", arguments: .atMost(1),
        flags: [passphraseFlag, Flag("target", .string, "Send the file to this backup target instead of writing FILE")]
    ) { invocation in
        if let target = invocation.flag("target"), invocation.arguments.isEmpty {
            return try await send(to: target, invocation)
        }
        guard let path = invocation.arguments.first, invocation.flag("target") == nil else {
            throw CommandFailure("give either a FILE or --target NAME")
        }
        guard path != "-", LocalFile.isPlain(path) != false else {
            throw CommandFailure("cannot write the backup to \(path): it must be a regular file")
        }
        let folder = CopyPlace.parent(path)
        guard LocalFile.isFolder(folder) == true else {
            throw CommandFailure("cannot write the backup to \(path): directory \"\(folder)\" does not exist")
        }
        guard LocalFile.isPlain(path) == nil || mayReplace(path) else {
            throw CommandFailure(
                "cannot write the backup to \(path): the file exists and is not a backup. "
                    + "Remove it or choose another name")
        }
        let passphrase = try passphrase(invocation)
        let (file, mayLag) = try await invocation.client.backup(passphrase: passphrase)
        try PrivateFile.write(file, to: path)
        if mayLag { invocation.console.complain(lagWarning) }
        invocation.console.print("Backup written to \(path) (\(file.count) bytes).")
    }

    static let restore = Command(
        "restore", "Restore a backup on this node, and take over the nodes that have no leader",
        usage: "[OPTIONS] FILE", arguments: .exactly(1),
        flags: [
            passphraseFlag, SwarmVerbs.listenFlag, SwarmVerbs.advertiseFlag, SwarmVerbs.dataPathFlag,
            SwarmVerbs.availabilityFlag,
            Flag("force", .bool, "Take over a swarm that still works, and discard its changes since the backup"),
        ]
    ) { invocation in
        let (path, flags) = (invocation.arguments[0], invocation.flags)
        let query: Query = [
            "listenAddr": AddressArgument.listening(flags), "advertiseAddr": flags.text("advertise-addr") ?? "",
            "dataPathAddr": flags.text("data-path-addr") ?? "", "availability": try SwarmVerbs.availability(flags),
            "force": invocation.isOn("force") ? "1" : "0",
        ]
        let passphrase = try passphrase(invocation)
        guard LocalFile.isFolder(path) != true else {
            throw CommandFailure("cannot restore \(path): it is a directory")
        }
        let descriptor = try TextFile.open(path)
        defer { close(descriptor) }
        let report = try await invocation.client.restore(
            from: FileBytes(descriptor: descriptor), passphrase: passphrase, query)
        show(report, invocation)
    }

    private static func send(to target: String, _ invocation: Invocation) async throws {
        let upload = try await invocation.client.backup(to: target, passphrase: try passphrase(invocation))
        if upload.mayLag { invocation.console.complain(lagWarning) }
        invocation.console.print(
            """
            Backup sent to \(target) as snapshot \(upload.snapshot) (\(upload.bytes) bytes).

            To get the file for 'swarmctl swarm restore', run this with the target's password and credentials:

                \(upload.fetchCommand.printable)
            """)
    }

    /// Only an earlier backup or an empty file. Replacing the passphrase file would make every backup useless.
    private static func mayReplace(_ path: String) -> Bool {
        guard let descriptor = try? TextFile.open(path) else { return false }
        defer { close(descriptor) }
        let magic = Array("SWARMDBK".utf8)
        var start = [UInt8](repeating: 0, count: magic.count)
        let count = unsafe read(descriptor, &start, magic.count)
        return count == 0 || start == magic
    }

    static func passphrase(_ invocation: Invocation) throws -> [UInt8] {
        guard let path = invocation.flag("passphrase-file"), !path.isEmpty else {
            throw CommandFailure("--passphrase-file is required: backups hold secrets and are always encrypted")
        }
        let bytes = try TextFile.bytes(path)
        guard (1...passphraseFileBytesMax).contains(bytes.count) else {
            throw CommandFailure("the passphrase file \(path) is \(bytes.isEmpty ? "empty" : "too large")")
        }
        TextFile.check(secret: bytes, from: path, dropsLineEnd: true, invocation.console)
        return bytes
    }

    private static func show(_ report: JSONValue, _ invocation: Invocation) {
        func texts(_ key: String) -> [String] { (report[key]?.elements ?? []).compactMap(\.text) }
        for warning in texts("Warnings") { invocation.console.complain("Warning: \(warning)") }
        invocation.console.print(
            """
            Swarm restored to its state of \(report["CreatedAt"]?.text ?? ""): current node \
            (\(report["NodeID"]?.text ?? "")) is now its only manager.

            Surviving nodes reattach by themselves; 'swarmctl node ls' shows them.
            If the root CA was replaced after the backup, as for a lost manager, they must leave and join again.
            The former managers are now workers: \(texts("FormerManagers").joined(separator: ", ")).
            Promote those that return, and remove the others with 'swarmctl node rm'.
            Join tokens that were rotated after the backup are valid again.
            """)
        guard let key = report["UnlockKey"]?.text else { return }
        invocation.console.print("")
        SwarmVerbs.printUnlockHint(key, invocation)
    }
}
