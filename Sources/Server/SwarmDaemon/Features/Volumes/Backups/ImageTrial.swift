import ContainerdRuntime
import Execution
import Glibc
import HostSystem
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Starts a service's image on restored data, waits until it passes its check, and removes the container.
struct ImageTrial: Sendable {
    private enum Attempt {
        case passed
        /// A cause, and what the check has printed.
        case failed(String, output: String = "")
        /// The time ran out during it, which says less than an earlier failure.
        case unfinished
    }

    /// Without any check, the process has to run for this long.
    private static let steadyTime: Duration = .seconds(10)
    private static let quotedLines: Int = 6

    let runtime: ContainerdRuntimeService
    let prober: any Prober
    let hostname: String

    /// Removes the containers of an earlier daemon's trials.
    func removeLeftovers() async {
        for info in (try? await runtime.containers()) ?? [] where info.labels[VerificationContainer.label] != nil {
            // Users can set any label on their own containers.
            guard info.request?.standalone == nil, info.labels[Label.taskID] == nil else { continue }
            try? await runtime.remove(info.id, force: true)
        }
    }

    /// `directories` are by volume.
    func run(
        _ subject: VerificationSubject, _ settings: VolumeVerification, on directories: [String: String], dump: String?
    ) async throws(SwarmError) -> VolumeVerification.Check {
        let request: ContainerRequest = try await BlockingWork.run { () throws(SwarmError) in
            var container = VerificationContainer(subject, inspect: Self.inspect)
            (container.directories, container.dumpDirectory) = (directories, dump)
            var generator = SystemRandomNumberGenerator()
            return try container.request(id: Identifier.randomHex(using: &generator), hostname: hostname)
        }
        let (image, login): (String, String?) = (request.image, subject.task.registryAuth)
        let owner = PoolOwner(stack: subject.task.serviceLabels?[StackLabel.namespace])
        try await PullOwner.run(for: owner) { [runtime] () throws(SwarmError) in
            try await runtime.ensureImage(image, registryAuth: login)
        }
        // Tasks of their own, so that a cancellation leaves nothing half made.
        let start = Task<Int, any Error> {
            try await runtime.create(request)
            return try await runtime.start(request.id)
        }
        let result: Result<VolumeVerification.Check, SwarmError>
        do throws(SwarmError) {
            if case .failure(let error) = await start.result {
                throw SwarmError(.failedPrecondition, "the image did not start", cause: "\(error)")
            }
            result = .success(try await wait(for: request.id, settings, ProbeSettings(subject.task.options)))
        } catch { result = .failure(error) }
        _ = await Task { try? await runtime.remove(request.id, force: true) }.value
        return try result.get()
    }

    private func wait(
        for id: String, _ settings: VolumeVerification, _ probe: ProbeSettings?
    ) async throws(SwarmError) -> VolumeVerification.Check {
        let began: ContinuousClock.Instant = .now
        let deadline: ContinuousClock.Instant = began + .nanoseconds(settings.timeoutNanoseconds)
        var last: (cause: String, output: String) = ("its check had not ended", "")
        while true {
            let info: ContainerInfo = try await runtime.inspect(id)
            guard info.state == .running else {
                let end: String = info.oomKilled ? "ran out of memory" : "exited with status \(info.exitCode ?? 0)"
                throw SwarmError(
                    .failedPrecondition, "the image \(end) on the restored data",
                    underlying: QuotedOutput(await log(of: id)))
            }
            let check: VolumeVerification.Check =
                settings.command != nil ? .command : info.health != .none ? .health : probe != nil ? .readiness : .start
            let attempt: Attempt
            switch check {
            case .command: attempt = await run(ShellCommand(settings.command ?? ""), in: id, until: deadline)
            case .health where info.health == .healthy: attempt = .passed
            case .health:
                attempt =
                    info.healthChecks.last.map { .failed("the health check failed", output: $0.output) } ?? .unfinished
            case .readiness: attempt = await run(probe, in: info)
            case .start: attempt = .now >= min(began + Self.steadyTime, deadline) ? .passed : .unfinished
            }
            if case .passed = attempt { return check }
            if case .failed(let cause, let output) = attempt { last = (cause, output) }
            guard .now < deadline || check == .start else {
                throw SwarmError(
                    .deadlineExceeded,
                    "the restored data did not pass within \(GoDuration.format(settings.timeoutNanoseconds)) "
                        + "(--timeout, or backup.verify-timeout): \(last.cause)",
                    underlying: QuotedOutput(last.output.isEmpty ? await log(of: id) : last.output))
            }
            // A check that reads all data is not repeated more often than it has to be.
            let pause: Duration = min(max(began.duration(to: .now) / 4, .milliseconds(250)), .seconds(15))
            guard (try? await Task.sleep(until: min(.now + pause, deadline))) != nil else {
                throw SwarmError(.unavailable, "the verification was cancelled")
            }
        }
    }

    private func run(_ command: ShellCommand, in id: String, until deadline: ContinuousClock.Instant) async -> Attempt {
        guard .now < deadline else { return .unfinished }
        switch await runtime.runCheck(command.arguments, in: id, timeout: deadline - .now) {
        case .exited(let result) where command.succeeded(status: result.exitCode): return .passed
        case .exited(let result):
            if let plain = command.repetition(after: result.exitCode) {
                return await run(plain, in: id, until: deadline)
            }
            return .failed("the command exited with status \(result.exitCode)", output: result.output)
        case .cannotStart(let reason), .unknown(let reason): return .failed("the command could not run", output: reason)
        case .timedOut: return .unfinished
        }
    }

    private func run(_ probe: ProbeSettings?, in container: ContainerInfo) async -> Attempt {
        guard let probe, let pid = container.pid else { return .unfinished }
        let location: ProbeTarget.Location = .container(
            id: container.id, namespace: "/proc/\(pid)/ns/net", addresses: [])
        for check in probe.checks {
            let outcome: ProbeOutcome? = await Deadline.value(within: probe.timeout + .seconds(5)) {
                await prober.run(check, at: location, commandTimeout: probe.timeout)
            }
            switch outcome ?? .timedOut(after: probe.timeout) {
            case .passed, .warned: continue
            case .failed(let reason), .inconclusive(let reason):
                return .failed("the readiness probe failed", output: reason)
            }
        }
        return .passed
    }

    private func log(of id: String) async -> String {
        var (options, text): (LogOptions, String) = (LogOptions(), "")
        options.tail = Self.quotedLines
        guard var lines = try? await runtime.logs(id, options).makeAsyncIterator() else { return text }
        while let line = try? await lines.next() { text += String(decoding: line.text, as: UTF8.self) + "\n" }
        return text
    }

    private static func inspect(_ path: String) -> VerificationContainer.Path? {
        var status = stat()
        guard unsafe stat(path, &status) == 0, let resolved = Posix.realPath(path) else {
            return nil
        }
        let kind: mode_t = status.st_mode & S_IFMT
        return kind == S_IFREG ? .file(resolved) : kind == S_IFDIR ? .directory(resolved) : nil
    }
}
