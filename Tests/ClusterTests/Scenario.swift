import Foundation
import Glibc

/// One run of a bash script, with a time limit and in a process group of its own.
struct Scenario: Sendable {
    struct Result: Sendable {
        var passed: Bool
        /// How it ended and how long it took.
        var summary: String
        var output: String

        /// The failed checks and the script's last lines, then more of the output. Long reports get cut off.
        var excerpt: String {
            let failures = output.split(separator: "\n").filter { $0.contains("FAILED: ") }.prefix(3)
            let own = output.split(separator: "\n").prefix { !$0.hasPrefix("--- the end of ") }
            let last = own.filter { !$0.contains("FAILED: ") }.suffix(2)
            return ((failures + last).map { $0.prefix(1000) } + ["--- its output ended with:", output.suffix(2500)])
                .joined(separator: "\n")
        }
    }

    var path: String
    var timeLimitSeconds = 1800

    /// Blocks until the script ends, then kills what it left running in its process group.
    ///
    /// The output goes to a file. A pipe would stay open for as long as any background job of the script lives.
    func run() -> Result {
        let log = NSTemporaryDirectory() + "swarm-scenario-\(UUID().uuidString).log"
        defer { unlink(log) }
        let started = ContinuousClock.now
        // After the limit, the script's exit trap has a minute to remove its cluster.
        guard let pid = Self.spawn(["timeout", "--kill-after=60", "\(timeLimitSeconds)", "bash", path], log: log) else {
            return Result(passed: false, summary: "could not be started", output: "")
        }
        var status: Int32 = -1
        while waitpid(pid, &status, 0) < 0, errno == EINTR {}
        kill(-pid, SIGKILL)
        let ending =
            switch (signal: status & 0x7f, code: status >> 8) {
            case (0, 0): "passed"
            case (0, 124): "timed out"
            case (0, let code): "failed with status \(code)"
            case (let signal, _): "was killed by signal \(signal)"
            }
        return Result(
            passed: status == 0, summary: "\(ending) after \(started.duration(to: .now).components.seconds) s",
            output: String(decoding: FileManager.default.contents(atPath: log) ?? Data(), as: UTF8.self))
    }

    private static func spawn(_ arguments: [String], log: String) -> pid_t? {
        var files = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&files)
        defer { posix_spawn_file_actions_destroy(&files) }
        posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0)
        posix_spawn_file_actions_addopen(&files, 1, log, O_WRONLY | O_CREAT | O_EXCL | O_APPEND, 0o600)
        posix_spawn_file_actions_adddup2(&files, 1, 2)

        // Swift's threads block signals, and a child would inherit that.
        var blocked = sigset_t()
        sigemptyset(&blocked)
        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        posix_spawnattr_setsigmask(&attributes, &blocked)
        posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP))

        let words = arguments.map { strdup($0) }
        defer { for word in words { free(word) } }
        var pid: pid_t = 0
        return posix_spawnp(&pid, arguments[0], &files, &attributes, words + [nil], environ) == 0 ? pid : nil
    }
}
