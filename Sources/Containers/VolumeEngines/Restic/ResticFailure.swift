import SwarmCore
import SwarmModel

/// Why a run of restic failed. Before 0.17 it has one exit status for nearly everything, so its words decide.
struct ResticFailure: Error, Sendable {
    enum Kind: Sendable, Equatable {
        case wrongPassword, locked, full, hostKey, certificate, credentials, damaged, incomplete, unreachable, missing
        case stalled(Duration)
        case silentCommand(Duration)
        case slowCommand(Duration)
        /// Not restic's own failure.
        case other(SwarmError)
        case unknown
    }

    /// A lock that is not exclusive.
    static let inUse = ResticFailure(kind: .locked)

    private static let maximumCauseLength: Int = 400
    private static let newerVariables: [String] = [
        "RESTIC_REST_USERNAME", "RESTIC_REST_PASSWORD", "AZURE_ENDPOINT_SUFFIX",
    ]
    /// In lower case. The first kind that matches counts.
    private static let phrases: [(kind: Kind, phrases: [String])] = [
        (.wrongPassword, ["wrong password or no key found"]),
        (.locked, ["repository is already locked"]),
        (.full, ["no space left", "quota exceeded", "insufficient storage", "minimum free d", "cap exceeded"]),
        (.hostKey, ["host key verification failed"]),
        (.certificate, ["x509:"]),
        (
            .credentials,
            [
                "signature we calculated", "access key id you provided", "access denied", "permission denied",
                "unauthorized", "forbidden", "token has expired", "read-only file system",
            ]
        ),
        (
            .damaged,
            [
                "ciphertext verification failed", "invalid data returned", "not found in repository",
                "wrong data returned",
                "unexpected content", "invalid file size", "hash does not match", "is damaged",
            ]
        ),
        (.incomplete, ["could not be read", "cannot read the source"]),
        (
            .unreachable,
            [
                "dial tcp", "connection refused", "connection reset", "connection lost", "timed out", "i/o timeout",
                "could not resolve", "no such host", "no route to host", "unable to start the sftp session",
            ]
        ),
    ]

    var kind: Kind
    /// What restic wrote to its standard error.
    var lines: [String] = []

    /// The text of a line, which may be JSON.
    static func text(of line: String) -> String {
        guard line.hasPrefix("{"), let json = try? JSONValue(parsing: Array(line.utf8)) else { return line }
        guard json["message_type"]?.text == "error" else { return json["message"]?.text ?? line }
        let reason: String = json["error"]?["message"]?.text ?? json["error"]?.compact ?? ""
        let item: String = json["item"]?.text ?? ""
        return (json["during"]?.text == "restore" ? "ignoring error for" : "cannot read the source")
            + " \(item): \(reason)"
    }

    static func kind(of lines: [String]) -> Kind {
        let text: String = lines.joined(separator: "\n").lowercased()
        if let match = phrases.first(where: { $0.phrases.contains { text.contains($0) } }) { return match.kind }
        // restic asks whether there is a repository after any failure to read its configuration.
        let isAbsent: Bool = ["no such file", "does not exist", "doesn't exist", "not found", ": 404:"].contains {
            text.contains($0)
        }
        if isAbsent, text.contains("config file") || text.contains("<config/") { return .missing }
        return text.contains("ignoring error for") || isAbsent && text.contains("load(<") ? .damaged : .unknown
    }

    /// Whether the storage refused to write a lock.
    var cannotLock: Bool {
        kind != .locked && lines.contains { $0.contains("<lock/") || $0.contains("unable to create lock") }
    }

    func error(_ name: String, _ target: BackupTarget, node: String) -> SwarmError {
        let subject: String = "backup target \(name)"
        let replace: String = "'swarmctl volume target add --replace' changes a target's secrets"
        func error(_ code: SwarmError.Code, _ message: String) -> SwarmError {
            let ignored: String? = Self.newerVariables.first { target.environment[$0] != nil }
            let mayMatter: Bool = [.credentials, .unreachable, .unknown].contains(kind)
            let hint: String = ignored.flatMap { mayMatter ? ". restic before 0.16.1 ignores \($0)" : nil } ?? ""
            return SwarmError(
                code, message + hint + cause(hiding: target.secrets), reason: kind == .full ? .diskFull : nil)
        }
        func text(_ limit: Duration) -> String { GoDuration.format(limit.wholeNanoseconds) }
        switch kind {
        case .other(let error): return error
        case .wrongPassword:
            return error(.invalidArgument, "wrong password for the repository of \(subject). \(replace)")
        case .credentials:
            return error(.invalidArgument, "\(subject) refused node \(node): wrong credentials or rights. \(replace)")
        case .hostKey: return error(.invalidArgument, "the host key of \(subject) is not in --known-hosts. \(replace)")
        case .certificate:
            return error(.invalidArgument, "node \(node) does not trust the certificate of \(subject). Use --cacert")
        case .locked where !lines.contains(where: { $0.contains("locked exclusively") }):
            return SwarmError(
                .conflict,
                "another backup or restore holds the lock of \(subject), and snapshots can be removed only while none "
                    + "does. An admin finds it with 'swarmctl volume status'")
        case .locked:
            return error(
                .conflict,
                "the repository of \(subject) is locked. Try again: a crashed node's lock expires after 30 minutes")
        case .full: return error(.resourceExhausted, "\(subject) or the disk of node \(node) is full. Free some space")
        case .damaged:
            return error(
                .failedPrecondition,
                "a snapshot at \(subject) is damaged. Use another one, and run 'restic check --read-data'")
        case .incomplete:
            return error(.unavailable, "node \(node) could not read all staged files. Check its disk for errors")
        case .unreachable:
            return error(.unavailable, "node \(node) cannot reach \(subject). Check \(target.shownAddress)")
        case .missing:
            let remedy: String =
                target.isDirectory
                ? "Mount the same storage there on every node. A backup never creates a repository, because it "
                    + "could end up on the node's own disk"
                : "If it was deleted, remove the target and add it again"
            return error(
                .failedPrecondition,
                "node \(node) finds no repository of \(subject) at \(target.shownAddress). \(remedy)")
        case .stalled(let limit):
            return error(
                .deadlineExceeded, "\(subject) has stalled: node \(node) got no data through for \(text(limit))")
        case .silentCommand(let limit):
            return error(.deadlineExceeded, "the backup command wrote nothing for \(text(limit))")
        case .slowCommand(let limit):
            return error(
                .deadlineExceeded,
                "the backup command wrote less than 1 MiB in \(text(limit)). It was stopped, because its lock keeps "
                    + "old snapshots at \(subject) from being removed")
        case .unknown: return error(.unavailable, "restic failed on node \(node) for \(subject)")
        }
    }

    /// The line that gave the kind, or else the last ones.
    private func cause(hiding secrets: [String]) -> String {
        let telling: String? = kind == .unknown ? nil : lines.first { Self.kind(of: [$0]) == kind }
        var text: String = telling ?? lines.suffix(3).joined(separator: " ")
        text = Redaction.text(text, without: secrets)
        text = text.split { $0.isWhitespace || $0.asciiValue ?? 0x20 < 0x20 }.joined(separator: " ")
        return text.isEmpty ? "" : " (restic: \(text.prefix(Self.maximumCauseLength)))"
    }
}
