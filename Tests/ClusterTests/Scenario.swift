import Foundation
import Glibc

/// One run of a bash script, with a time limit and in a process group of its own.
struct Scenario: Sendable {
    struct Result: Sendable {
        var passed: Bool
        /// How it ended and how long it took.
        var summary: String
        var output: String
        /// Of all its processes that ended before it did.
        var cpuSeconds: Double = 0
        var elapsedSeconds: Int64 = 0
        /// What it left out, a tab, and why.
        var skips: [String] = []

        /// How long each part took, from the lines that `run_in_sequence` prints before each and after the last.
        var parts: [(name: Substring, seconds: Int)] {
            let marks: [(name: Substring, time: Int)] = output.split(separator: "\n").compactMap { line in
                guard let mark = line.wholeMatch(of: /== (\S+) \(at (\d+) s\)/), let time = Int(mark.2) else {
                    return nil
                }
                return (mark.1, time)
            }
            return zip(marks, marks.dropFirst()).map { ($0.name, $1.time - $0.time) }
        }

        /// The failed checks and the script's last lines, then more of the output. Long reports get cut off.
        var excerpt: String {
            let failures = output.split(separator: "\n").filter { $0.contains("FAILED: ") }.prefix(8)
            let own = output.split(separator: "\n").prefix { !$0.hasPrefix("--- the end of ") }
            let last = own.filter { !$0.contains("FAILED: ") }.suffix(2)
            // Later parts go on after a failure, so the end of the output may not show it.
            let context = output.split(separator: "\n").prefix(own.count + 9).joined(separator: "\n") + "\n"
            return ((failures + last).map { $0.prefix(1000) } + ["--- its output until then:", context.suffix(2500)])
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
        let skipsFile: String = log + ".skips"
        defer { for file in [log, skipsFile] { unlink(file) } }
        let started = ContinuousClock.now
        // After the limit, the script's exit trap has a minute to remove its cluster.
        let limited: [String] = ["timeout", "--kill-after=60", "\(timeLimitSeconds)", "bash", path]
        // tini adopts the daemons that detach, so that their CPU time counts. `timeout` leads the script's group.
        let sweep: String = #""$@" & wait $!; status=$?; kill -KILL -$! 2>/dev/null; exit $status"#
        let command: [String] = ["env", "SCENARIO_SKIPS=\(skipsFile)", "tini", "-s", "--", "bash", "-c", sweep, "-"]
        guard let pid = Self.spawn(command + limited, log: log) else {
            return Result(passed: false, summary: "could not be started", output: "")
        }
        var status: Int32 = -1
        var usage: rusage = rusage()
        while wait4(pid, &status, 0, &usage) < 0, errno == EINTR {}
        let cpu: Double = [usage.ru_utime, usage.ru_stime].reduce(0) { $0 + Self.seconds($1) }
        let skips: [String] = Self.text(of: skipsFile).split(separator: "\n").map(String.init)
        let ending =
            switch (signal: status & 0x7f, code: status >> 8) {
            case (0, 0): skips.isEmpty ? "passed" : "skipped checks, and ended"
            case (0, 124): "timed out"
            case (0, let code): "failed with status \(code)"
            case (let signal, _): "was killed by signal \(signal)"
            }
        let elapsed: Int64 = started.duration(to: .now).components.seconds
        return Result(
            passed: status == 0, summary: "\(ending) after \(elapsed) s (\(Int(cpu)) s of CPU time)",
            output: Self.text(of: log), cpuSeconds: cpu, elapsedSeconds: elapsed, skips: skips)
    }

    private static func seconds(_ time: timeval) -> Double { Double(time.tv_sec) + Double(time.tv_usec) / 1e6 }

    private static func text(of file: String) -> String {
        String(decoding: FileManager.default.contents(atPath: file) ?? Data(), as: UTF8.self)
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
