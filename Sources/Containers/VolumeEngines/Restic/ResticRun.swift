import Glibc
import HostSystem
import SwarmCore
import SwarmModel
import Synchronization

/// One command of restic.
struct ResticRun: Sendable {
    private struct State: Sendable {
        var watch: ResticWatch
        var process: Int?
        /// Why the run was given up.
        var verdict: ResticFailure.Kind?
    }

    private final class Shared: Sendable {
        let state: Mutex<State>

        init(_ watch: ResticWatch) { state = Mutex(State(watch: watch)) }
    }

    /// Sets the host name, enters the working directory, and tells restic's process ID in the first line.
    private static let script: String = #"hostname "$1" && cd "$2" && shift 2 && echo $$ && exec "$@""#
    /// restic takes a lock for stale if it has this host name and an unknown process ID. So no other machine, not even
    /// a clone, and no other PID namespace may have the name.
    private static let lockHost: String = {
        var namespace = stat()
        unsafe stat("/proc/self/ns/pid", &namespace)
        let boot: String = SystemFile.text("/proc/sys/kernel/random/boot_id").filter(\.isHexDigit)
        let name: String = EngineProcess.hostname.filter { $0.isASCII && ($0.isLetter || $0.isNumber) }
        let unique: String = boot.isEmpty ? Identifier.hexadecimal(.random(in: 0 ... .max)) : boot
        return "swarmd-\(name.prefix(24))-\(unique.prefix(16))-\(namespace.st_ino)"
    }()
    /// The time in which a cancelled restic removes its lock.
    private static let gracePeriod: Duration = .seconds(3)
    private static let origin: ContinuousClock.Instant = .now
    private static var now: Instant { Instant.zero + origin.duration(to: .now) }

    let repository: ResticRepository
    var arguments: [String]
    var directory: String = "/"
    var confinements: [Confinement] = []
    var input: ResticInput?
    /// Whether files may vanish while they are saved.
    var allowsGaps: Bool = false
    var activity: String = ""
    var progress: ResticRepository.Progress = { _ in }

    init(_ repository: ResticRepository, _ arguments: [String]) {
        (self.repository, self.arguments) = (repository, arguments)
    }

    /// Waits for a lock for at most `limit`, and removes stale ones. Returns restic's last JSON.
    ///
    /// `renew` gives the command of each further attempt, or nil if nothing is left to do.
    func run(
        waitingForLock limit: Duration, renew: (@Sendable () async throws(SwarmError) -> ResticRun?)? = nil
    ) async throws(ResticFailure) -> JSONValue? {
        var command: ResticRun? = self
        let deadline: ContinuousClock.Instant = .now + limit
        var backoff = Backoff(initial: .milliseconds(500), maximum: .seconds(30))
        var generator = SystemRandomNumberGenerator()
        while true {
            do { return try await command?.run() } catch {
                guard error.kind == .locked, .now < deadline else { throw error }
            }
            progress(.waiting("waiting for the repository's lock"))
            _ = try? await ResticRun(repository, ["unlock"]).run()
            try? await Task.sleep(for: backoff.next(using: &generator))
            guard let renew else { continue }
            do { command = try await renew() } catch { throw ResticFailure(kind: .other(error)) }
        }
    }

    func run() async throws(ResticFailure) -> JSONValue? {
        var generator = SystemRandomNumberGenerator()
        let keys: String = repository.runDirectory + "/" + Identifier.random(using: &generator)
        let shared = Shared(ResticWatch(repository.limits, allowsGaps: allowsGaps, at: Self.now))
        let work = Task<EngineProcess.Outcome, any Error> {
            let process: EngineProcess = try await onOwnThread { Result { try self.process(keys: keys) } }.get()
            return try await process.run { line in
                let done: (bytes: Int64, total: Int64?)? = shared.state.withLock { state in
                    if state.process != nil { return state.watch.read(output: line, at: Self.now) }
                    state.process = Int(line)
                    return nil
                }
                if let done { progress(VolumeProgress(activity, bytes: done.bytes, totalBytes: done.total)) }
            } onErrorLine: { line in
                shared.state.withLock { $0.watch.read(error: line) }
            }
        }
        let monitor = Task {
            while (try? await Task.sleep(for: .milliseconds(200))) != nil {
                let total: Int64? = shared.state.withLock { $0.process }.flatMap(Self.bytesTransferred(by:))
                let count: Int64? = await input?.starvedAt
                guard let kind = shared.state.withLock({ $0.watch.check(total: total, starvedAt: count, at: Self.now) })
                else { continue }
                shared.state.withLock { $0.verdict = kind }
                return work.cancel()
            }
        }
        let result = await withTaskCancellationHandler {
            await work.result
        } onCancel: {
            work.cancel()
        }
        monitor.cancel()
        var watch: ResticWatch = shared.state.withLock { $0.watch }
        for line in SystemFile.text(keys + "/log").split(whereSeparator: \.isNewline) {
            watch.read(error: String(line))
        }
        _ = await onOwnThread { ResticFiles.remove(keys) }
        let kind: ResticFailure.Kind? =
            switch result {
            case .success(let outcome): watch.ending(status: outcome.status)
            case .failure(let error):
                shared.state.withLock { $0.verdict }
                    ?? .other(
                        (Task.isCancelled ? nil : error as? SwarmError) ?? .init(.unavailable, "restic was cancelled"))
            }
        if let kind { throw ResticFailure(kind: kind, lines: watch.errors) }
        return watch.result
    }

    /// Secrets travel in the environment and in files below `keys`, never in arguments.
    private func process(keys: String) throws(SwarmError) -> EngineProcess {
        let target: BackupTarget = repository.target
        let temporary: String = repository.cacheDirectory + "/tmp"
        for path in [keys, temporary] { try ResticFiles.makeDirectory(path) }
        var options: [String] = ["--cache-dir", repository.cacheDirectory]
        if let certificates = target.caCertificates {
            try ResticFiles.write(certificates, to: keys + "/ca.pem")
            options += ["--cacert", keys + "/ca.pem"]
        }
        if let server = target.sshServer {
            let ssh: String = try EngineProcess.find("ssh", package: "openssh-client")
            // ssh refuses a key without its last line break.
            try ResticFiles.write((target.sshKey ?? "") + "\n", to: keys + "/key")
            try ResticFiles.write(target.knownHosts ?? "", to: keys + "/known_hosts")
            try ResticFiles.write(Self.sshConfiguration(server, keys: keys), to: keys + "/ssh_config")
            // restic may exit before it has passed on ssh's errors, so they go to a file.
            let command: String = "\(ssh) -F '\(keys)/ssh_config' -E '\(keys)/log' -s \(server.host) sftp"
            options += ["--option", "sftp.command=" + command]
        }
        var process = EngineProcess(
            try EngineProcess.find("unshare", package: "util-linux"),
            ["--uts", "/bin/sh", "-c", Self.script, "restic", Self.lockHost, directory, repository.program] + options
                + arguments)
        process.environment =
            target.environment.map { "\($0)=\($1)" } + [
                "RESTIC_REPOSITORY=" + target.address, "RESTIC_PASSWORD=" + target.password, "RESTIC_PROGRESS_FPS=1",
                "TMPDIR=" + temporary, "TZ=UTC",
            ]
        (process.confinements, process.gracePeriod) = (confinements, Self.gracePeriod)
        process.lineBytesMax = 64 << 20
        if let input { process.input = .descriptor(input.readingEnd) }
        return process
    }

    /// Nothing of the node's own configuration, keys or known hosts applies.
    private static func sshConfiguration(_ server: BackupTarget.SSHServer, keys: String) -> String {
        """
        User \(server.user ?? "root")
        Port \(server.port)
        IdentityFile "\(keys)/key"
        IdentitiesOnly yes
        IdentityAgent none
        PreferredAuthentications publickey
        UserKnownHostsFile "\(keys)/known_hosts"
        GlobalKnownHostsFile /dev/null
        StrictHostKeyChecking yes
        UpdateHostKeys no
        BatchMode yes
        ConnectTimeout 30
        ServerAliveInterval 30
        ServerAliveCountMax 4

        """
    }

    /// Through files, pipes and sockets.
    private static func bytesTransferred(by process: Int) -> Int64? {
        let counts: [Int64] = SystemFile.text("/proc/\(process)/io").split(separator: "\n").prefix(2)
            .compactMap { $0.split(separator: " ").last.flatMap { Int64($0) } }
        return counts.isEmpty ? nil : counts.reduce(0, +)
    }
}
