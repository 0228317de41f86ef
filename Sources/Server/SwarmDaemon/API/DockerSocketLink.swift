import CLinux
import FoundationEssentials
import Glibc
import SwarmCore

/// A symbolic link from Docker's socket path to the API, for clients that were given no host.
struct DockerSocketLink {
    var path: String
    var socket: String

    /// Creates the link unless another engine owns the path, and returns whether the path leads to `socket`.
    func create() throws(SwarmError) -> Bool {
        guard !isOurs else { return true }
        guard isAbandoned else { return false }
        let temporary = "\(path).\(getpid())"
        guard unsafe symlink(socket, temporary) == 0, unsafe rename(temporary, path) == 0 else {
            let reason = unsafe String(cString: strerror(errno))
            unsafe unlink(temporary)
            throw SwarmError(.internal, "failed to link \(path) to \(socket): \(reason)")
        }
        return true
    }

    func remove() {
        if isOurs { unsafe unlink(path) }
    }

    private var isOurs: Bool {
        path == socket || (try? FileManager.default.destinationOfSymbolicLink(atPath: path)) == socket
    }

    /// Whether the path is missing, a dangling link, or a socket that nobody listens on.
    private var isAbandoned: Bool {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return errno == ENOENT }
        guard status.st_mode & S_IFMT == S_IFSOCK else { return false }
        // Look before connecting: a connection would make systemd start dockerd.
        let bound = (try? String(contentsOfFile: "/proc/net/unix", encoding: .utf8)) ?? ""
        let spellings = [path, String(path.trimmingPrefix("/var"))]
        guard !spellings.contains(where: { bound.contains(" \($0)\n") }) else { return false }
        return unsafe clinux_unix_socket_accepts(path) == 0
    }
}
