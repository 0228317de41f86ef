package import SwarmCore

/// The start of the body of `POST /swarmd/build`: for each secret a line `LENGTH ID` and its bytes, then an empty line.
///
/// The route is not Docker's, so that a daemon without secrets refuses the build, and cannot unpack them as context.
package struct SecretPreamble: Sendable {
    package static let route = "/swarmd/build"
    private static let newline = UInt8(ascii: "\n")
    private static let maximumLineBytes = BuildSecrets.maximumIDBytes + 16

    package private(set) var secrets = BuildSecrets()
    private var pending: [UInt8] = []

    package init() {}

    package static func encode(_ secrets: BuildSecrets) -> [UInt8] {
        secrets.values.sorted { $0.key < $1.key }.flatMap { Array("\($1.count) \($0)\n".utf8) + $1 } + [newline]
    }

    /// Takes the next part of the body. Returns what follows the preamble, or nil while that has not ended.
    package mutating func receive(_ part: some Sequence<UInt8>) throws(SwarmError) -> [UInt8]? {
        pending += part
        while let end = pending.prefix(Self.maximumLineBytes).firstIndex(of: Self.newline) {
            if end == 0 { return Array(pending.dropFirst()) }
            let words = pending[..<end].split(separator: UInt8(ascii: " "), maxSplits: 1)
                .map { String(decoding: $0, as: UTF8.self) }
            guard words.count == 2, let length = Int(words[0]), (0...BuildSecrets.maximumBytes).contains(length),
                secrets.values[words[1]] == nil
            else { throw Self.malformed }
            guard pending.count > end + length else { return nil }
            try secrets.set(words[1], to: Array(pending[(end + 1)...].prefix(length)))
            pending.removeFirst(end + 1 + length)
        }
        guard pending.count < Self.maximumLineBytes else { throw Self.malformed }
        return nil
    }

    /// It quotes nothing, because any byte could belong to a secret.
    package static var malformed: SwarmError {
        SwarmError(
            .invalidArgument,
            "cannot build: the body must start with a line `LENGTH ID` and up to \(BuildSecrets.maximumBytes >> 10) "
                + "KiB for each secret, and then an empty line. No ID may repeat")
    }
}
