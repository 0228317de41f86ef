import Compose
import Reports
import SwarmClient
import SwarmCore
import SwarmModel
import Synchronization

#if canImport(Glibc)
    import Glibc
#endif

/// Whether the user has pressed Ctrl-C; set by a signal handler, which may do no more than this.
private let isInterrupted = Atomic<Bool>(false)

/// Ctrl-C as a question instead of the end of the process.
enum Interrupt {
    static func watch(_ signals: [Int32] = [SIGINT]) {
        isInterrupted.store(false, ordering: .relaxed)
        for number in signals { _ = signal(number) { _ in isInterrupted.store(true, ordering: .relaxed) } }
    }
    static func ignore() { _ = signal(SIGINT, SIG_DFL) }
    static var happened: Bool { isInterrupted.load(ordering: .relaxed) }
}

/// Waits until a service is what was asked for, showing how far it is.
enum ConvergenceWait {
    static func run(
        _ serviceID: String, name: String, _ invocation: Invocation, quiet: Bool, isRollback: Bool = false
    ) async throws {
        let (client, console) = (invocation.client, invocation.console)
        var convergence = Convergence(name: name)
        var display = ProgressDisplay(isTerminal: console.isTerminal, columns: console.columns)
        var watch: WaitWatch = WaitWatch(client)
        var pulls: PullWatch = PullWatch(service: serviceID)
        var verdicts = VerdictWait(hasTimeout: false)
        var paths: PathWatch = PathWatch(.service, serviceID)
        let subjects: [WaitSubject] = [.service(serviceID)]
        Interrupt.watch()
        defer { Interrupt.ignore() }
        console.flush()
        while true {
            let pacer: PollPacer = PollPacer()
            let seen: ServiceObservation = try await Outage.outlast(console) {
                try await observe(serviceID, name: name, client)
            }
            let (service, tasks) = (seen.service, seen.tasks)
            guard !service.spec.isExternal, service.serviceStatus?.verdict?.reason != .noPartner else { return }
            var (lines, outcome) = convergence.observe(
                seen, at: Instant(nanoseconds: WallClock.monotonicNanoseconds))
            let verdict = outcome == .converged ? try await verdict(of: service, invocation) : nil
            if let verdict {
                if verdicts.isPending([(verdict, service.spec)], at: StackClock.now) {
                    outcome = .waiting
                    for notice in verdicts.notices([(verdict, service.spec)]) { console.complain(notice) }
                }
                if outcome == .waiting || verdict.concernsClients && ![.healthy, .running].contains(verdict.state) {
                    let detail: String = outcome == .waiting ? verdict.message.map { ": " + $0 } ?? "" : ""
                    lines.removeAll { $0.key == "verify" }
                    lines.append(ProgressLine("verify", "verify: Service is \(verdict.state.rawValue)\(detail)"))
                }
            }
            if !quiet {
                await pulls.refresh(invocation, isDone: outcome != .waiting)
                console.write(display.show(lines + pulls.lines + watch.volumeProgress.lines(for: console)))
                console.flush()
            }
            // The explanation of a failure has the paths too.
            if case .failed = outcome {} else { await paths.check(invocation, isDone: outcome != .waiting) }
            switch outcome {
            case .converged:
                // Docker's client succeeds after an automatic rollback, so this is only a warning.
                if !isRollback, service.updateStatus?.isRollback == true {
                    let warning: String = "Warning: the update of \(name) was rolled back"
                    console.complain(await watch.failure(warning, about: subjects).message)
                }
                if !service.spec.isJob { try checkReadiness(of: tasks, name: name, console) }
                guard let verdict, verdict.concernsClients,
                    let text = verdict.sentence(about: "service \(service.spec.name)")
                else { return }
                guard verdict.failsDeployment(of: service.spec) else { return console.complain("Warning: " + text) }
                throw CommandFailure(text)
            case .held(let message):
                return console.print("The update of \(name) is not finished: \(message)")
            case .failed(let message): throw await watch.failure(message.printable, about: subjects)
            case .waiting:
                guard let reason = await watch.reasonToStop(waitingFor: subjects) else { break }
                throw await watch.failure("service \(service.spec.name) did not converge: \(reason)", about: subjects)
            }
            if Interrupt.happened {
                console.print("Operation continuing in background.")
                console.print("Use `swarmctl service ps \(name)` to check progress.")
                return
            }
            try await pacer.pause()
        }
    }

    private static func observe(_ id: String, name: String, _ client: EngineClient) async throws -> ServiceObservation {
        do throws(SwarmError) {
            var service = try await client.service(id)
            if service.spec.isSidecar {
                service.serviceStatus =
                    try await client.services(filters: [(key: "id", value: id)], status: true).first?.serviceStatus
            }
            let tasks = try await client.tasks(filters: [
                (key: "service", value: id), (key: "_up-to-date", value: "true"),
            ])
            return ServiceObservation(service: service, tasks: tasks, nodes: try await client.nodes())
        } catch {
            guard error.code == .notFound else { throw error }
            throw CommandFailure("service \(name) was removed")
        }
    }

    /// Nil for a job, and from a daemon that gives none.
    private static func verdict(of service: Service, _ invocation: Invocation) async throws -> ServiceVerdict? {
        guard !service.spec.isJob else { return nil }
        return try await Outage.outlast(invocation.console) {
            try await invocation.client.services(filters: [(key: "id", value: service.id)], status: true)
        }.first?.serviceStatus?.verdict
    }

    /// A changed probe replaces no task, so the service converges even if its tasks now fail the probe.
    /// It also does with quarantined tasks.
    private static func checkReadiness(of tasks: [SwarmTask], name: String, _ console: Console) throws {
        let running = tasks.filter { $0.desiredState == .running && $0.status.state == .running }
        let reasons = running.map(\.status).filter { [.notReady, .quarantined, .awaitsSidecar].contains($0.reason) }
        guard let first = reasons.first, let reason = first.err else { return }
        let text = "\(reasons.count) of \(running.count) running tasks of \(name) get no traffic: \(reason.printable)"
        guard reasons.count == running.count else { return console.complain("Warning: " + text) }
        if first.reason == .quarantined { throw CommandFailure(text + "\nRelease them, or scale the service up.") }
        if first.reason == .awaitsSidecar { throw CommandFailure(text + "\nSee `swarmctl explain \(name)`.") }
        throw CommandFailure(text + "\nCorrect the probe, or undo the update with `swarmctl service rollback \(name)`.")
    }
}
