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
    static func holdMounts(withMemoryAt folder: String) async throws(SwarmError) -> (id: Int32, group: ProcessGroup) {
        let script = "mount -n -t tmpfs -o mode=700 tmpfs \"$0\" && echo ready && exec sleep infinity"
        let words = ["unshare", "--mount", "--propagation", "slave", "sh", "-c", script, folder]
        let group = ProcessGroup()
        let id = try await Subprocess(arguments: words, isIsolated: false).start(in: group)
        var answer = ""
        while answer.utf8.count < 1000, let bytes = await group.next()?.output {
            answer += String(decoding: bytes, as: UTF8.self)
            if answer == "ready\n", let id { return (id, group) }
            if answer.hasSuffix("ready\n") { break }
        }
        group.cancel()
        await group.wait()
        throw SwarmError(.unavailable, "cannot create the build's mount namespace", cause: answer)
    }

    @discardableResult private func start(in group: ProcessGroup) async throws(SwarmError) -> Int32? {
        var program = Program("/bin/sh", command, environment: variables)
        (program.name, program.input) = ("sh", .bytes([]))
        do { return try await group.start(program) } catch {
            throw SwarmError(.unavailable, "cannot start a build process", cause: error.reason)
        }
    }

    /// Delivers both outputs in whole lines, and returns whether the program succeeded. Cancelling kills it.
    func run(lines deliver: (String) async throws -> Void) async throws -> Bool {
        let group = ProcessGroup()
        do {
            try await withTaskCancellationHandler {
                try await start(in: group)
                var pending: [UInt8] = []
                while let bytes = await group.next()?.output {
                    pending += bytes
                    let end = pending.count > Self.maximumLineBytes ? pending.count - 1 : nil
                    guard let last = pending.lastIndex(of: 0x0A) ?? end else { continue }
                    try await deliver(String(decoding: pending[...last], as: UTF8.self))
                    pending.removeSubrange(...last)
                }
                if !pending.isEmpty { try await deliver(String(decoding: pending, as: UTF8.self) + "\n") }
            } onCancel: {
                group.cancel()
            }
        } catch {
            group.cancel()
            await group.wait()
            throw error
        }
        let ending = await group.wait()
        try Task.checkCancellation()
        return ending == .exited(0)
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
