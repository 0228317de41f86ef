import FoundationEssentials
import Glibc
package import SwarmCore

/// The secret from which a backup's key is derived.
package struct Passphrase: Sendable {
    package static let byteCountMax = 1024

    let bytes: [UInt8]

    /// Takes the content of a passphrase file. Line breaks at its end are not part of the passphrase.
    package init(_ content: [UInt8]) throws(SwarmError) {
        var bytes = content
        while bytes.last == UInt8(ascii: "\n") || bytes.last == UInt8(ascii: "\r") { bytes.removeLast() }
        guard !bytes.isEmpty else { throw SwarmError(.invalidArgument, "the passphrase is empty") }
        guard bytes.count <= Self.byteCountMax else {
            throw SwarmError(.invalidArgument, "the passphrase is longer than \(Self.byteCountMax) bytes")
        }
        self.bytes = bytes
    }

    package init(file path: String) throws(SwarmError) {
        do throws(SwarmError) {
            try self.init(try RegularFile.read(path, upTo: 2 * Self.byteCountMax))
        } catch {
            throw SwarmError(error.code, "cannot use the passphrase file \(path)", cause: error.description)
        }
    }
}

enum RegularFile {
    /// Reads a whole file. Pipes and devices are refused, because reading them may never end.
    static func read(_ path: String, upTo limit: Int) throws(SwarmError) -> [UInt8] {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else {
            throw SwarmError(.failedPrecondition, unsafe String(cString: strerror(errno)))
        }
        guard status.st_mode & S_IFMT == S_IFREG, status.st_size <= limit else {
            throw SwarmError(.invalidArgument, "it is not a regular file of at most \(limit) bytes")
        }
        do {
            return Array(try Data(contentsOf: URL(filePath: path)))
        } catch {
            throw SwarmError(.failedPrecondition, "it cannot be read", cause: "\(error)")
        }
    }
}
