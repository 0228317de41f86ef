import FoundationEssentials
import Glibc
import SwarmCore

/// Writes files that may hold keys or passwords.
enum PrivateFile {
    /// Replaces the file atomically with one that only its owner can read. A symbolic link is followed.
    static func write(_ bytes: [UInt8], to path: String) throws(SwarmError) {
        guard LocalFile.isPlain(path) != false else {
            throw SwarmError(.invalidArgument, "failed to write \(path): it is not a regular file")
        }
        let target = URL(filePath: path).resolvingSymlinksInPath().path
        let draft = "\(target).\(getpid()).part"
        func failure() -> SwarmError { SwarmError(.unknown, "failed to write \(path): \(LocalFile.reason(errno))") }
        let descriptor = unsafe open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw failure() }
        defer {
            close(descriptor)
            unsafe unlink(draft)
        }
        try LocalFile.write(bytes, to: descriptor, path)
        guard fsync(descriptor) == 0, unsafe rename(draft, target) == 0 else { throw failure() }
    }

    /// Creates a directory and its missing parents, for their owner only.
    static func createDirectory(_ path: String) throws(SwarmError) {
        do {
            try FileManager.default.createDirectory(
                atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch {
            throw SwarmError(.permissionDenied, "failed to create the directory \(path)", cause: "\(error)")
        }
    }
}
