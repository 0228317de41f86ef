import CLinux
import ContainerdRuntime
import DNSServer
import FoundationEssentials
import Glibc
import HostSystem
import SwarmCore

/// A running keeper, as the daemon sees it. Every call blocks.
struct KeeperProcess: Sendable {
    private static let startTimeout: Duration = .seconds(30)
    private static let exitMilliseconds: Int32 = 5000
    private static let logBytesMax: Int = 1 << 20

    let id: Int32
    let connection: KeeperConnection
    /// A pidfd, which becomes readable when the process exits.
    let handle: SharedDescriptor

    /// Connects to the keeper at `path`. Nil if there is none.
    init?(socket path: String) {
        guard let connection = KeeperConnection.connect(to: path),
            let handle = SharedDescriptor(clinux_pidfd_open(connection.peerProcessID))
        else { return nil }
        (id, self.connection, self.handle) = (connection.peerProcessID, connection, handle)
    }

    /// Starts a keeper, hands it `state`, and only then makes it the current one.
    static func launch(_ files: KeeperFiles, state: KeeperState) throws -> KeeperProcess {
        // This is the daemon's own program even after an upgrade has replaced the file.
        _ = unsafe symlink("/proc/self/exe", files.program)
        if FileManager.default.contents(atPath: files.log)?.count ?? 0 > logBytesMax { unsafe unlink(files.log) }
        let environment: [String] = ProcessInfo.processInfo.environment.filter { $0.key == "LD_LIBRARY_PATH" }
            .map { "\($0)=\($1)" }
        let id: Int32 = try Program(files.program, [], environment: environment).startDetached(logFile: files.log).id
        let path: String = files.initialSocket(of: id)
        do {
            let keeper: KeeperProcess = try connect(toChild: id, at: path)
            _ = try keeper.request(.hello(apiSockets: []))
            for message in state.messages { try keeper.connection.send(message) }
            _ = try keeper.request(.sync)
            guard unsafe rename(path, files.socket) == 0 else {
                throw SwarmError(.unavailable, "cannot create \(files.socket): \(SystemError(errno))")
            }
            try? Data("\(id)\n".utf8).write(to: URL(filePath: files.processID), options: .atomic)
            return keeper
        } catch {
            Glibc.kill(id, SIGKILL)
            waitpid(id, nil, 0)
            unsafe unlink(path)
            throw error
        }
    }

    private static func connect(toChild id: Int32, at path: String) throws(SwarmError) -> KeeperProcess {
        let deadline: ContinuousClock.Instant = .now + startTimeout
        let handle: SharedDescriptor? = SharedDescriptor(clinux_pidfd_open(id))
        while handle?.isReadable(withinMilliseconds: 5) == false, ContinuousClock.now < deadline {
            if let keeper = KeeperProcess(socket: path) { return keeper }
        }
        throw SwarmError(.unavailable, "process \(id) exited, or did not listen on \(path) within \(startTimeout)")
    }

    /// Ends the current keeper, if there is one.
    ///
    /// - Throws: `.conflict` while a daemon uses it.
    static func stop(_ files: KeeperFiles) throws(SwarmError) {
        if let keeper = KeeperProcess(socket: files.socket) {
            do {
                _ = try keeper.request(.stop)
                _ = keeper.handle.isReadable(withinMilliseconds: exitMilliseconds)
            } catch {
                if let error = error as? SwarmError, error.code == .conflict { throw error }
            }
            keeper.kill()
        }
        for path in [files.socket, files.processID, files.program, files.log] { unsafe unlink(path) }
    }

    var runsThisProgram: Bool { FileIdentity("/proc/\(id)/exe") == FileIdentity("/proc/self/exe") }

    /// Sends a message and waits for the whole reply. Only the reply to `hello` has a state.
    func request(_ body: KeeperMessage.Body) throws -> (state: KeeperState, counts: QueryCounts) {
        try connection.send(KeeperMessage(body))
        var state: KeeperState = KeeperState()
        while true {
            let message: KeeperMessage = try connection.receive()
            switch message.body {
            case .done(let counts): return (state, counts)
            case .busy: throw SwarmError(.conflict, "another swarmd is running with the same --run-dir. Stop it first")
            default: state.apply(message)
            }
        }
    }

    /// Call it before the connection closes. A keeper takes that for the daemon's exit, and reads the pipes.
    func kill() {
        clinux_pidfd_send_signal(handle.number, SIGKILL)
        _ = handle.isReadable(withinMilliseconds: Self.exitMilliseconds)
        waitpid(id, nil, WNOHANG)
    }
}
