/// Keeps values out of the texts that may quote them: errors, log entries, audit records and spans.
extension Redaction {
    /// Stands for a part of a text.
    package static let gap = "[hidden]"
    private static let textBytesMax = 16 << 10
    /// Shorter values would match ordinary words and numbers.
    private static let valueBytesMin = 6
    /// What follows a prefix is a name, such as a service of the stack `swarmd`, unless it has this many bytes.
    private static let credentialBytesMin = 32
    private static let valuesMax = 256
    /// What access tokens, join tokens and unlock keys begin with.
    private static let prefixes = ["swarmd_", "SWMTKN-", "SWMKEY-"]
    private static let templateFailures = [
        "expanding env failed", "failed to expand secret ", "failed to expand config ",
    ]

    /// The text without `values`, the logins in URLs, and a token or key that was pasted in place of a name.
    package static func text(_ text: String, hiding values: [String] = []) -> String {
        var bytes = Array(text.utf8.prefix(textBytesMax))
        let values = values.filter { (valueBytesMin...bytes.count + valueBytesMin).contains($0.utf8.count) }
        for value in values.sorted(by: { $0.utf8.count > $1.utf8.count }).prefix(valuesMax) {
            bytes = hiding(Array(value.utf8), in: bytes, followedBy: 0) { _ in false }
        }
        for prefix in prefixes {
            bytes = hiding(Array(prefix.utf8), in: bytes, followedBy: credentialBytesMin) {
                $0 > 0x20 && !#""',;)"#.utf8.contains($0)
            }
        }
        return withoutLogins(String(decoding: bytes, as: UTF8.self))
    }

    /// The text without values that are known to be credentials, however short they are.
    package static func text(_ text: String, without credentials: [String]) -> String {
        credentials.filter { !$0.isEmpty }.sorted { $0.count > $1.count }.reduce(text) { $0.replacing($1, with: gap) }
    }

    /// An error about tasks, without their environment values, arguments, options and registry logins.
    package static func error(_ error: String, of tasks: [TaskSpec]) -> String {
        // A template's error quotes parts of the variable, secret or config, which a search for the whole would miss.
        for start in templateFailures {
            guard let range = error.firstRange(of: start) else { continue }
            let end = error[range.upperBound...].firstIndex(of: ":") ?? error.endIndex
            return text("\(error[..<end]): \(gap)")
        }
        var (shown, hidden) = (error, [String]())
        for task in tasks {
            if let name = task.containerSpec?.image, image(name) != name { shown.replace(name, with: image(name)) }
            // "executable file not found" is useless without the program's name.
            let program = task.containerSpec?.command?.first ?? task.containerSpec?.args?.first
            hidden += values(in: task).filter { $0 != program || !isProgram($0) }
        }
        return text(shown, hiding: hidden)
    }

    /// A task's error or an update's message for viewers, who may not read what a check has printed either.
    package static func status(_ message: String, of tasks: [TaskSpec] = []) -> String {
        error(ProbeOutput.removed(from: message), of: tasks)
    }

    /// An image's name without a login that was typed before its registry.
    package static func image(_ name: String) -> String {
        guard let slash = name.lastIndex(of: "/"), let at = name[..<slash].lastIndex(of: "@") else { return name }
        return gap + name[at...]
    }

    /// The values in a task that may be secrets.
    package static func values(in task: TaskSpec) -> [String] {
        (task.containerSpec.map(values(in:)) ?? []) + (task.logDriver?.options ?? [:]).values
    }

    package static func values(in container: ContainerSpec) -> [String] {
        let words = (container.env ?? []) + (container.command ?? []) + (container.args ?? [])
        let options = (container.mounts ?? []).flatMap { ($0.volumeOptions?.driverConfig?.options ?? [:]).values }
        let logins = options.flatMap { $0.split(separator: ",") }.filter { $0.contains("=") }.map(String.init)
        // A command line in one word may have a password before its first "=".
        let lines = (container.commandLine + (container.healthcheck?.test ?? [])).filter { $0.contains(" ") }
        return lines
            + (words + logins + (container.healthcheck?.test ?? [])).map { word in
                word.firstIndex(of: "=").map { String(word[word.index(after: $0)...]) } ?? word
            }
    }

    package static func values(in target: BackupTarget) -> [String] {
        [target.address, target.password, target.sshKey ?? ""] + target.environment.values
    }

    private static func withoutLogins(_ text: String) -> String {
        guard text.utf8.contains(UInt8(ascii: "@")) else { return text }
        let parts = text.split(separator: "://", omittingEmptySubsequences: false)
        let addresses: [String] = parts.dropFirst().map { part in
            let authority = part.prefix { $0 != "/" && !$0.isWhitespace }
            return authority.lastIndex(of: "@").map { gap + part[$0...] } ?? String(part)
        }
        return (parts.prefix(1).map(String.init) + addresses).joined(separator: "://")
    }

    /// Replaces each `start`, together with the bytes after it that `continues` accepts, if those are enough.
    private static func hiding(_ start: [UInt8], in bytes: [UInt8], followedBy minimum: Int, continues: (UInt8) -> Bool)
        -> [UInt8]
    {
        var (result, rest) = ([UInt8](), bytes[...])
        while let byte = rest.first {
            if rest.starts(with: start), rest.dropFirst(start.count).prefix(while: continues).count >= minimum {
                result += gap.utf8
                rest = rest.dropFirst(start.count).drop(while: continues)
            } else {
                result.append(byte)
                rest = rest.dropFirst()
            }
        }
        return result
    }
}
