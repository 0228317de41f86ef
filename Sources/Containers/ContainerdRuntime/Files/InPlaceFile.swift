import Glibc
import HostSystem
import SwarmCore

/// Writes a small file without replacing its inode. Unlike Foundation's `write(to:)`, it can leave out the `fsync`.
enum InPlaceFile {
    static func write(_ text: String, to path: String, syncs: Bool) throws(SwarmError) {
        let descriptor: Int32 = unsafe open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o666)
        guard descriptor >= 0 else { throw failure(path) }
        defer { close(descriptor) }
        guard Posix.writeAll(Array(text.utf8), to: descriptor), !syncs || fsync(descriptor) == 0 else {
            throw failure(path)
        }
    }

    private static func failure(_ path: String) -> SwarmError {
        let reason: String? = unsafe strerror(errno).map { unsafe String(cString: $0) }
        return SwarmError(.resourceExhausted, "cannot write \(path)", cause: reason)
    }
}
