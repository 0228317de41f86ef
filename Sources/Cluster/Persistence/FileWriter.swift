import Glibc
import HostSystem
import SwarmCore

/// Writes a file from its beginning; what had its name before is gone.
final class FileWriter {
    private let file: Int32
    private let path: String

    init(_ path: String) throws(SwarmError) {
        self.path = path
        file = unsafe open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw FileTrouble.error("open", path) }
    }

    deinit { if file >= 0 { close(file) } }

    func write(_ bytes: [UInt8]) throws(SwarmError) {
        guard Posix.writeAll(bytes, to: file) else { throw FileTrouble.error("write", path) }
    }

    /// Returns when all that was written is on the disk; the file's name needs ``syncFolder(of:)``.
    func sync() throws(SwarmError) { guard fdatasync(file) == 0 else { throw FileTrouble.error("sync", path) } }

    /// The same for a file that somebody else has written; one that is not there needs nothing.
    static func sync(_ path: String) throws(SwarmError) {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        defer { if file >= 0 { close(file) } }
        guard file >= 0 ? fsync(file) == 0 : errno == ENOENT else { throw FileTrouble.error("sync", path) }
    }

    static func folder(of path: String) -> String { path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "." }

    /// A file whose name is lost with the power is no file.
    static func syncFolder(of path: String) throws(SwarmError) {
        let folder = folder(of: path)
        let directory = unsafe open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { if directory >= 0 { close(directory) } }
        guard directory >= 0, fsync(directory) == 0 else { throw FileTrouble.error("sync", folder) }
    }
}
