import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl volume target …`.
enum BackupTargetVerbs {
    private static let path: String = "/swarmd/backup-targets"

    static let command = Command("target", "Manage the targets of backups", children: [add, list, remove, show])

    private static let add = Command(
        "add", "Add a target, and create its restic repository if there is none", usage: "[OPTIONS] NAME ADDRESS",
        arguments: .exactly(2),
        flags: [
            Flag("cacert", .string, "File with CA certificates to trust for the storage").offering(.files),
            Flag("env", .list(), "Set a variable for restic, such as a credential; NAME alone takes its value here"),
            Flag("env-file", .list(), "Read in a file of variables for restic").offering(.files),
            Flag("known-hosts", .string, "File with the SFTP server's host keys").offering(.files),
            Flag(
                "password-file", .string, "File with the repository's password, or \"-\" for standard input (required)"
            )
            .offering(.files),
            Flag("replace", .bool, "Replace the password and the credentials of an existing target"),
            Flag("ssh-key", .string, "File with a private key for SFTP, without a passphrase").offering(.files),
        ]
    ) { invocation in
        let body: BackupTargetRequest = try request(invocation)
        let answer = try JSONValue(parsing: try await invocation.client.post(path, body: body))
        for warning in (answer["Warnings"]?.elements ?? []).compactMap(\.text) {
            invocation.console.complain("Warning: " + warning)
        }
        if answer["CreatedRepository"]?.isTrue == true {
            invocation.console.complain(
                "Created a new repository. Keep its password outside the swarm: no backup can be read without it.")
        }
        invocation.console.print(body.name)
    }

    private static let list = Command(
        "ls", "List targets", flags: [ListFlags.format, Flag("quiet", short: "q", .bool, "Only display names")]
    ) { invocation in
        let targets: [BackupTargetSummary] = try await invocation.client.get(path)
        let now = Timestamp(nanoseconds: WallClock.nanoseconds)
        let columns: [Column] = [Column("Name", "NAME"), Column("Address", "ADDRESS"), Column("CreatedAt", "CREATED")]
        let rows: [[String: JSONValue]] = targets.map { target in
            [
                "Name": .string(target.name), "Address": .string(target.address.printable),
                "CreatedAt": .string(Age.text(now - target.createdAt) + " ago"),
            ]
        }
        let listing = Listing(columns: columns, shown: columns.map(\.key), quietKey: "Name", rows: rows)
        invocation.console.write(try listing.render(format: invocation.flag("format"), quiet: invocation.isOn("quiet")))
    }.aliased("list")

    private static let show = Command(
        "show", "List what a target holds, of this swarm and of others", usage: "[OPTIONS] NAME",
        arguments: .exactly(1),
        flags: [ListFlags.format]
    ) { invocation in
        let columns: [Column] = [
            Column("Swarm", "SWARM"), Column("Stack", "STACK"), Column("Volume", "VOLUME"),
            Column("Snapshots", "SNAPSHOTS"),
            Column("Oldest", "OLDEST"), Column("Latest", "LATEST"), Column("Mode", "MODE"), Column("Size", "SIZE"),
        ]
        let contents: [BackupTargetContent] = try await invocation.client.backupTargetContents(invocation.arguments[0])
        let rows: [[String: JSONValue]] = contents.map { content in
            let cells: [String: String] = [
                "Swarm": content.swarm + (content.isThisSwarm ? " *" : ""), "Stack": content.stack ?? "",
                "Volume": content.volume ?? "(swarm state)", "Snapshots": String(content.count),
                "Oldest": content.oldest.inWholeSeconds.description,
                "Latest": content.latest.time.inWholeSeconds.description,
                "Mode": content.latest.mode, "Size": content.latest.bytes.map(Size.human) ?? "",
            ]
            return cells.mapValues { .string($0.printable) }
        }
        let listing = Listing(columns: columns, shown: columns.map(\.key), quietKey: "Volume", rows: rows)
        invocation.console.write(try listing.render(format: invocation.flag("format"), quiet: false))
    }

    private static let remove = Command(
        "rm", "Remove one or more targets; their repositories stay", usage: "[OPTIONS] NAME [NAME...]",
        arguments: .atLeast(1), flags: [Flag("force", short: "f", .bool, "Remove a target that services name")]
    ) { invocation in
        try await forEachArgument(invocation) { name in
            _ = try await invocation.client.bytes(
                .delete, path + "/" + name, invocation.isOn("force") ? ["force": "1"] : [:])
            return name
        }
    }.aliased("remove")

    private static func request(_ invocation: Invocation) throws -> BackupTargetRequest {
        guard let passwordFile = invocation.flag("password-file"), !passwordFile.isEmpty else {
            throw CommandFailure("--password-file is required: restic encrypts every repository")
        }
        // restic reads UTF-16, and drops a byte order mark and the white space around a file's password, too.
        let bytes: [UInt8] = try TextFile.bytes(passwordFile)
        let wide = UserText(bytes, name: passwordFile, keepingLineEnds: true)
        guard let text = String(validating: bytes, as: UTF8.self) ?? (wide.isIntact ? wide.text : nil) else {
            throw CommandFailure("the password file \(passwordFile) is not UTF-8 text: save it as UTF-8")
        }
        var password: Substring = text.drop { $0 == "\u{FEFF}" }.drop(while: \.isWhitespace)
        while password.last?.isWhitespace == true { password.removeLast() }
        var body = BackupTargetRequest(
            name: invocation.arguments[0], address: invocation.arguments[1], password: String(password))
        body.environment = variables(
            for: body.address, given: try EnvironmentFile.read(invocation.list("env-file")) + invocation.list("env"),
            own: invocation.environment)
        func file(_ flag: String) throws -> String? { try invocation.flag(flag).map { try TextFile.text($0).text } }
        (body.sshKey, body.knownHosts) = (try file("ssh-key"), try file("known-hosts"))
        (body.caCertificates, body.replace) = (try file("cacert"), invocation.isOn("replace"))
        return body
    }

    /// The caller's own `AWS_*` variables count for S3, unless a key is given: a token belongs to its key.
    static func variables(for address: String, given: [String], own: [String: String]) -> [String: String] {
        var result: [String: String] = [:]
        for entry in given {
            let (name, value) = entry.keyAndValue
            // An unset variable is sent empty, for the daemon to refuse.
            result[name] = value ?? own[name] ?? ""
        }
        guard address.hasPrefix("s3:"), result["AWS_ACCESS_KEY_ID"] == nil else { return result }
        let inherited = own.filter { $0.hasPrefix("AWS_") && BackupTarget.variables.contains($0) && !$1.isEmpty }
        return result.merging(inherited) { given, _ in given }
    }
}
