import ContainerdRuntime
import HostSystem
import SwarmCore

/// Runs a program in mount and PID namespaces of its own, so that no process or mount outlives it or the daemon.
struct Subprocess: Sendable {
    private static let maximumLineBytes = 16 << 10

    var arguments: [String]
    var environment: [String: String] = [:]
    /// Nil for the node's network.
    var network: BuildNetwork?
    /// The process whose mounts the program starts with. Nil for the daemon's.
    var mountsOf: Int32?
    /// If false, it gets no namespaces of its own, and what it mounts stays.
    var isIsolated: Bool = true

    /// Starts a process that does nothing but keep a mount namespace, with a tmpfs at `folder`.
    static func holdMounts(withMemoryAt folder: String) async throws(SwarmError) -> ChildProcess {
        let script = "mount -n -t tmpfs -o mode=700 tmpfs \"$0\" && echo ready && exec sleep infinity"
        let words = ["unshare", "--mount", "--propagation", "slave", "sh", "-c", script, folder]
        let child = try await Subprocess(arguments: words, isIsolated: false).start()
        return try await BlockingWork.run { () throws(SwarmError) in
            let answer = String(decoding: child.read(), as: UTF8.self)
            guard answer != "ready\n" else { return child }
            child.kill()
            let rest = child.wait(timeout: nil, output: .keepFirst(1000)).text
            throw SwarmError(.unavailable, "cannot create the build's mount namespace", cause: answer + rest)
        }
    }

    private func start() async throws(SwarmError) -> ChildProcess {
        var program = Program("/bin/sh", command, environment: variables)
        (program.name, program.input) = ("sh", .bytes([]))
        return try await Spawner.shared.spawn(program)
    }

    /// Delivers both outputs in whole lines, and returns whether the program succeeded. Cancelling kills it.
    func run(lines deliver: (String) async throws -> Void) async throws -> Bool {
        let child = try await start()
        var (pending, failure): ([UInt8], (any Error)?) = ([], nil)
        do {
            try await withTaskCancellationHandler {
                while case let bytes = try await BlockingWork.run({ child.read() }), !bytes.isEmpty {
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
        let succeeded = try await BlockingWork.run {
            // The pipe closes with the last process.
            while !child.read().isEmpty {}
            return child.wait(timeout: nil, output: .keepFirst(0)).succeeded
        }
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
        // It shares the daemon's cgroup, where only its priority keeps it from taking the daemon's time.
        // A lower one would starve it while the daemon writes a flood of log lines.
        var words = [
            "-c", OOMScore.expendableShell + "; exec nice -n 3 \"$@\"", "sh", "setpriv", "--pdeathsig", "KILL",
        ]
        if let mountsOf { words += ["nsenter", "--mount=/proc/\(mountsOf)/ns/mnt"] }
        guard isIsolated else { return words + arguments }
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
        ["PATH=" + Program.systemPath] + environment.map { "\($0.key)=\($0.value)" }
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

    func spawn(_ program: Program) throws(SwarmError) -> ChildProcess {
        do { return try program.start() } catch {
            throw SwarmError(.unavailable, "cannot start a build process", cause: error.reason)
        }
    }
}
