import Dispatch
import Glibc
import NIOCore
import SwarmCore
import Synchronization

/// A local socket whose every connection is handed to a new `ssh` process, because the HTTP client can only dial.
///
/// The socket's file is unlinked at once and reached through `/proc/self/fd`. Other users cannot connect to it, and
/// nothing is left behind when the process is killed.
final class SSHRelay: Sendable {
    static let socketType = CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
    /// `O_PATH`, which Glibc does not export to Swift.
    private static let pathOnly: CInt = 0o10_000_000

    private struct State {
        var processes: Set<pid_t> = []
        var lastFailure: String?
        var isClosed = false
    }

    private let destination: SSHDestination
    private let listener: CInt
    private let file: CInt
    private let state = Mutex(State())

    var path: String { "/proc/self/fd/\(file)" }
    /// Why ssh last failed. It is set before that connection closes.
    var lastFailure: String? { state.withLock { $0.lastFailure } }

    init(_ destination: SSHDestination) throws(SwarmError) {
        self.destination = destination
        (listener, file) = try Self.listen()
        // Each serial queue gets a thread of its own, which may block.
        DispatchQueue(label: "ssh-listener").async { self.acceptConnections() }
    }

    deinit {
        close(listener)
        close(file)
    }

    /// Stops accepting connections and ends the ssh processes.
    func shutDown() {
        state.withLock { state in
            state.isClosed = true
            for id in state.processes { end(id) }
        }
        shutdown(listener, CInt(SHUT_RDWR))
    }

    /// A confined ssh leads a process group.
    private func end(_ id: pid_t) { _ = destination.isConfined ? kill(-id, SIGKILL) : kill(id, SIGTERM) }

    private func acceptConnections() {
        while true {
            let connection = accept(listener, nil, nil)
            if connection < 0 && errno == EINTR { continue }
            guard connection >= 0 else {
                // Later connections are refused instead of waiting forever.
                shutdown(listener, CInt(SHUT_RDWR))
                return
            }
            _ = fcntl(connection, F_SETFD, FD_CLOEXEC)
            DispatchQueue(label: "ssh").async { self.serve(connection) }
        }
    }

    private func serve(_ connection: CInt) {
        defer { close(connection) }
        do {
            let process = try SSHProcess(destination, connection: connection)
            state.withLock { state in
                if state.isClosed { end(process.id) }
                state.processes.insert(process.id)
            }
            let failure = process.wait()
            state.withLock { state in
                state.processes.remove(process.id)
                state.lastFailure = failure ?? state.lastFailure
            }
        } catch {
            state.withLock { $0.lastFailure = error.message }
        }
    }

    /// A new directory for a socket, which other users cannot enter.
    static func makePrivateDirectory() throws(SwarmError) -> String {
        // CI containers often have a read-only /tmp.
        for parent in ["/tmp", "/dev/shm"] {
            var template = Array("\(parent)/swarmctl-XXXXXX".utf8CString)
            guard unsafe mkdtemp(&template) != nil else { continue }
            return String(decoding: template.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        }
        throw socketFailure()
    }

    private static func listen() throws(SwarmError) -> (listener: CInt, file: CInt) {
        let directory = try makePrivateDirectory()
        let path = directory + "/socket"
        defer {
            unsafe unlink(path)
            unsafe rmdir(directory)
        }
        let listener = socket(AF_UNIX, socketType, 0)
        let address = try? SocketAddress(unixDomainSocketPath: path)
        let isBound = unsafe address?.withSockAddr { unsafe bind(listener, $0, socklen_t($1)) } == 0
        if isBound, Glibc.listen(listener, SOMAXCONN) == 0 {
            let file = unsafe open(path, pathOnly | O_CLOEXEC)
            if file >= 0 { return (listener, file) }
        }
        defer { close(listener) }
        throw socketFailure()
    }

    private static func socketFailure() -> SwarmError {
        let reason = unsafe String(cString: strerror(errno))
        return SwarmError(.unavailable, "failed to create a socket for ssh in /tmp or /dev/shm: \(reason)")
    }
}
