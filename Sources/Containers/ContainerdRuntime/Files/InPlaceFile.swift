import Glibc
import SwarmCore

/// Writes a small file without replacing its inode. Unlike Foundation's `write(to:)`, it can leave out the `fsync`.
package enum InPlaceFile {
    static func write(_ text: String, to path: String, syncs: Bool) throws(SwarmError) {
        let descriptor: Int32 = unsafe open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o666)
        guard descriptor >= 0 else { throw failure(path) }
        defer { close(descriptor) }
        guard writeAll(Array(text.utf8), to: descriptor), !syncs || fsync(descriptor) == 0 else { throw failure(path) }
    }

    /// After a failure, `errno` has the reason.
    package static func writeAll(_ bytes: [UInt8], to descriptor: Int32) -> Bool {
        var rest: ArraySlice<UInt8> = bytes[...]
        while !rest.isEmpty {
            let count: Int = unsafe rest.withUnsafeBytes { unsafe Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return false }
            rest = rest.dropFirst(count)
        }
        return true
    }

    private static func failure(_ path: String) -> SwarmError {
        let reason: String? = unsafe strerror(errno).map { unsafe String(cString: $0) }
        return SwarmError(.resourceExhausted, "cannot write \(path)", cause: reason)
    }
}
