import Glibc
import HostSystem
package import SwarmCore

/// Private files and directories of backups. Its calls block.
package enum ResticFiles {
    /// Creates missing parents too.
    package static func makeDirectory(_ path: String) throws(SwarmError) {
        var made: String = path.hasPrefix("/") ? "" : "."
        for name in path.split(separator: "/") {
            made += "/" + name
            guard unsafe mkdir(made, 0o700) == 0 || errno == EEXIST else {
                throw SwarmError(errno: errno, "cannot create \(made)")
            }
        }
    }

    package static func write(_ text: String, to path: String) throws(SwarmError) {
        let descriptor: Int32 = unsafe open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0o600)
        defer { if descriptor >= 0 { close(descriptor) } }
        guard descriptor >= 0 else { throw SwarmError(errno: errno, "cannot create \(path)") }
        let count: Int = unsafe Glibc.write(descriptor, text, text.utf8.count)
        guard count == text.utf8.count else {
            throw SwarmError(errno: count < 0 ? errno : ENOSPC, "cannot write \(path)")
        }
    }

    /// Removes a tree of any depth, and follows no link. Returns false if something is left.
    @discardableResult
    package static func remove(_ path: String) -> Bool {
        guard unsafe rmdir(path) != 0, errno != ENOENT else { return true }
        let program = Program(Program.find("rm") ?? "rm", ["-rf", "--one-file-system", "--", path], environment: [])
        return (try? program.start())?.wait(timeout: nil, output: .keepFirst(0)).succeeded == true
    }
}
