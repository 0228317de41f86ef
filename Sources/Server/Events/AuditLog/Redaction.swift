package import SwarmModel

/// Keeps secrets out of the text that a record takes from a request or a refusal.
package enum Redaction {
    package static let placeholder = "[hidden]"
    /// Shorter values would match ordinary words and numbers.
    private static let valueBytesMin = 6
    /// What follows a prefix is a name, such as a service of the stack `swarmd`, unless it has this many bytes.
    private static let credentialBytesMin = 32
    private static let valuesMax = 256
    /// What access tokens, join tokens and unlock keys begin with.
    private static let prefixes = ["swarmd_", "SWMTKN-", "SWMKEY-"]

    /// The text without `values`, and without a token or key that was pasted in place of a name.
    package static func text(_ text: String, hiding values: [String] = []) -> String {
        var bytes = Array(text.utf8.prefix(16 * AuditLine.reasonBytesMax))
        let values = values.filter { (valueBytesMin...bytes.count + valueBytesMin).contains($0.utf8.count) }
        for value in values.sorted(by: { $0.utf8.count > $1.utf8.count }).prefix(valuesMax) {
            bytes = hiding(Array(value.utf8), in: bytes, followedBy: 0) { _ in false }
        }
        for prefix in prefixes {
            bytes = hiding(Array(prefix.utf8), in: bytes, followedBy: credentialBytesMin) {
                $0 > 0x20 && !#""',;)"#.utf8.contains($0)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// An image's name without a login that was typed before its registry.
    package static func image(_ name: String) -> String {
        guard let slash = name.lastIndex(of: "/"), let at = name[..<slash].lastIndex(of: "@") else { return name }
        return placeholder + name[at...]
    }

    /// The values in a task that may be secrets.
    package static func values(in task: TaskSpec) -> [String] {
        (task.containerSpec.map(values(in:)) ?? []) + (task.logDriver?.options ?? [:]).values
    }

    package static func values(in container: ContainerSpec) -> [String] {
        let words = (container.env ?? []) + (container.command ?? []) + (container.args ?? [])
        let options = (container.mounts ?? []).flatMap { ($0.volumeOptions?.driverConfig?.options ?? [:]).values }
        let logins = options.flatMap { $0.split(separator: ",") }.filter { $0.contains("=") }.map(String.init)
        return (words + logins + (container.healthcheck?.test ?? [])).map { word in
            word.firstIndex(of: "=").map { String(word[word.index(after: $0)...]) } ?? word
        }
    }

    package static func values(in target: BackupTarget) -> [String] {
        [target.address, target.password, target.sshKey ?? ""] + target.environment.values
    }

    /// Replaces each `start`, together with the bytes after it that `continues` accepts, if those are enough.
    private static func hiding(_ start: [UInt8], in bytes: [UInt8], followedBy minimum: Int, continues: (UInt8) -> Bool)
        -> [UInt8]
    {
        var (result, rest) = ([UInt8](), bytes[...])
        while let byte = rest.first {
            if rest.starts(with: start), rest.dropFirst(start.count).prefix(while: continues).count >= minimum {
                result += placeholder.utf8
                rest = rest.dropFirst(start.count).drop(while: continues)
            } else {
                result.append(byte)
                rest = rest.dropFirst()
            }
        }
        return result
    }
}
