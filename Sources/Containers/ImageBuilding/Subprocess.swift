import CLinux
import ContainerdRuntime
import Glibc
import HostSystem
import SwarmCore
import Synchronization

/// Runs a program in mount and PID namespaces of its own, so that no process or mount outlives it or the daemon.
struct Subprocess: Sendable {
    static let searchPath = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]
    private static let maximumLineBytes = 16 << 10

    var arguments: [String]
    var environment: [String: String] = [:]
    /// Nil for the node's network.
    var network: BuildNetwork?

    static func isInstalled(_ program: String) -> Bool {
        searchPath.contains { unsafe access($0 + "/" + program, X_OK) == 0 }
    }

    /// Delivers both outputs in whole lines, and returns whether the program succeeded. Cancelling kills it.
    func run(lines deliver: (String) async throws -> Void) async throws -> Bool {
        let child = try await Spawner.shared.spawn(command, variables)
        var (pending, failure): ([UInt8], (any Error)?) = ([], nil)
        do {
            try await withTaskCancellationHandler {
                while case let bytes = try await child.read(), !bytes.isEmpty {
                    pending += bytes
                    let end = pending.count > Self.maximumLineBytes ? pending.count - 1 : nil
                    guard let last = pending.lastIndex(of: 0x0A) ?? end else { continue }
                    try await deliver(String(decoding: pending[...last], as: UTF8.self))
                    pending.removeSubrange(...last)
                }
                if !pending.isEmpty { try await deliver(String(decoding: pending, as: UTF8.self) + "\n") }
            } onCancel: {
                child.kill()
            }
        } catch {
            failure = error
            child.kill()
        }
        let succeeded = try await BlockingWork.run { child.wait() }
        if let failure { throw failure }
        try Task.checkCancellation()
        return succeeded
    }

    /// Returns the output, or throws its end after `failure`.
    @discardableResult func output(orFail failure: String) async throws -> String {
        var text = ""
        guard try await run(lines: { if text.utf8.count < 16 << 20 { text += $0 } }) else {
            let reason = text.suffix(2000).split(separator: "\n").suffix(5).joined(separator: "; ")
            throw SwarmError(.unknown, "\(failure): \(reason)")
        }
        return text
    }

    private var command: [String] {
        var words = ["sh", "-c", "exec \"$@\" 2>&1", "sh", "setpriv", "--pdeathsig", "KILL"]
        if let network { words += ["nsenter", "--net=" + network.namespace] }
        // With private mounts, a long build would hold the volumes and namespaces of containers that have ended.
        words += ["unshare", "--mount", "--propagation", "slave", "--pid", "--fork", "--kill-child", "--mount-proc"]
        if let network {
            let script = "{ [ ! -e /etc/resolv.conf ] || mount -n --bind \"$0\" /etc/resolv.conf; } && exec \"$@\""
            words += ["sh", "-c", script, network.resolverFile]
        }
        return words + arguments
    }

    private var variables: [String] {
        ["PATH=" + Self.searchPath.joined(separator: ":")] + environment.map { "\($0.key)=\($0.value)" }
    }
}

/// A network namespace, and the resolv.conf that works in it.
struct BuildNetwork: Sendable {
    var namespace: String
    var resolverFile: String
}

/// The kernel sends the parent-death signal when the spawning thread ends, so one lasting thread spawns all children.
private actor Spawner {
    static let shared = Spawner()
    private nonisolated let thread = BlockingThread()
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    func spawn(_ words: [String], _ environment: [String]) throws(SwarmError) -> Child {
        let arguments = unsafe words.map { unsafe strdup($0) } + [nil]
        let variables = unsafe environment.map { unsafe strdup($0) } + [nil]
        defer { for index in unsafe arguments.indices { unsafe free(arguments[index]) } }
        defer { for index in unsafe variables.indices { unsafe free(variables[index]) } }
        var process: pid_t = 0
        let pipe: Int32 = unsafe clinux_spawn_filter("/bin/sh", arguments, variables, "", 0, &process)
        guard pipe >= 0 else {
            throw SwarmError(
                .unavailable, "cannot start a build process", cause: unsafe String(cString: strerror(-pipe)))
        }
        return Child(process, pipe)
    }
}

private final class Child: Sendable {
    /// Nil once it has ended, because the number could then be reused.
    private let process: Mutex<pid_t?>
    private let pipe: Int32

    init(_ process: pid_t, _ pipe: Int32) {
        self.process = Mutex(process)
        self.pipe = pipe
    }

    deinit { close(pipe) }

    func kill() { process.withLock { if let process = $0 { Glibc.kill(process, SIGKILL) } } }

    func read() async throws(SwarmError) -> [UInt8] {
        try await BlockingWork.run { [pipe] () throws(SwarmError) in try Files.read(pipe, count: 32 << 10) }
    }

    /// Blocks until every process has closed the pipe, and the first one has ended.
    func wait() -> Bool {
        while (try? Files.read(pipe, count: 32 << 10))?.isEmpty == false {}
        guard let process = process.withLock({ $0.take() }) else { return false }
        var status: Int32 = -1
        while unsafe waitpid(process, &status, 0) < 0 && errno == EINTR {}
        return status == 0
    }
}
