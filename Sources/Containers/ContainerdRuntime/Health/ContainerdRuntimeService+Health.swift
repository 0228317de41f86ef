import Execution
import Glibc
import HostSystem
import Logging
import Ports
import SwarmCore
import SwarmModel

/// The health checks of one container: the machine that decides, and what it has set going.
struct HealthWatch: Sendable {
    var machine: HealthMachine
    var timer: Task<Void, Never>?
    /// The check that runs now.
    var check: Task<Void, Never>?
}

/// Runs health checks in containers and tells what they find.
extension ContainerdRuntimeService {
    /// Monotonic time, for deadlines.
    static func monotonicTime() -> Instant { Instant(nanoseconds: Posix.nanoseconds(on: CLOCK_MONOTONIC)) }

    static func wallTime() -> Timestamp { Timestamp(nanoseconds: ImageService.wallClock()) }

    /// Begins, or begins again, to watch a container that runs.
    func watchHealth(of id: String) {
        guard let record = table[id].record, table[id].isRunning else { return }
        if table[id].health == nil {
            guard let settings = record.healthSettings else { return }
            table[id].health = HealthWatch(
                machine: HealthMachine(
                    settings: settings, wasHealthy: record.isHealthy == true, checksEarly: hasStartGate(id)))
        }
        let age = Self.wallTime() - (record.startedAt ?? Self.wallTime())
        stepHealth(of: id, .started(age: age))
    }

    func stepHealth(of id: String, _ event: HealthMachine.Event) {
        guard var watch = table[id].health else { return }
        let effects = watch.machine.receive(event, at: Self.monotonicTime())
        watch.timer?.cancel()
        watch.timer = watch.machine.deadline.map { deadline in
            Task {
                try? await Task.sleep(for: max(deadline - Self.monotonicTime(), .zero))
                guard !Task.isCancelled else { return }
                self.stepHealth(of: id, .deadlineReached)
            }
        }
        table[id].health = watch
        for effect in effects { perform(effect, of: id) }
    }

    private func perform(_ effect: HealthMachine.Effect, of id: String) {
        switch effect {
        case .run(let check):
            guard let machine = table[id].health?.machine else { return }
            table[id].health?.check = Task {
                let event = await self.runHealthCheck(check, of: machine, in: id)
                guard !Task.isCancelled else { return }
                if case .finished(_, let result) = event, !machine.isEarly || result.exitCode == 0 {
                    self.metrics.recordHealthCheck(exitCode: result.exitCode)
                }
                self.stepHealth(of: id, event)
            }
        case .kill: table[id].health?.check?.cancel()
        case .warn(let reason):
            logger.warning(
                "cannot run a container's health check; its health status is unchanged",
                metadata: ["container.id": "\(id)", "error": "\(reason)"])
        case .showFailures(let failed): broadcast(.failedChecks(containerID: id, failed))
        case .report(let status, let output):
            table[id].updateRecord { $0.isHealthy = status == .healthy }
            // Lost, the status is only found out again after a restart.
            try? saveRecord(of: id)
            broadcast(
                .health(
                    containerID: id, status == .healthy ? .healthy : status == .unhealthy ? .unhealthy : .starting,
                    output: output))
        }
    }

    /// A temporary server may come or go during a check, so the gate must be open both before and after it.
    private func runHealthCheck(_ check: Int, of machine: HealthMachine, in id: String) async -> HealthMachine.Event {
        guard machine.status == .starting, hasStartGate(id) else {
            return await runHealthCheck(check, machine.settings, in: id)
        }
        guard await startGateAllowsCheck(in: id, isEarly: machine.isEarly) else { return .tooSoon(check: check) }
        let event: HealthMachine.Event = await runHealthCheck(check, machine.settings, in: id)
        guard case .finished(_, let result) = event, result.exitCode == 0 else { return event }
        return await startGateAllowsCheck(in: id, isEarly: machine.isEarly) ? event : .tooSoon(check: check)
    }

    private func runHealthCheck(_ check: Int, _ settings: HealthSettings, in id: String) async -> HealthMachine.Event {
        let start = Self.wallTime()
        func finished(_ code: Int, _ output: String) -> HealthMachine.Event {
            .finished(check: check, HealthResult(start: start, end: Self.wallTime(), exitCode: code, output: output))
        }
        switch await outcome(of: settings, in: id) {
        case .exited(let result): return finished(result.exitCode, result.output)
        case .timedOut:
            let limit = GoDuration.format(settings.timeout.wholeNanoseconds)
            return finished(-1, "Health check exceeded timeout (\(limit))")
        case .cannotStart(let reason) where !table[id].operations.isPausing: return finished(-1, reason)
        case .cannotStart(let reason), .unknown(let reason): return .couldNotRun(check: check, reason: reason)
        }
    }

    private func outcome(of settings: HealthSettings, in id: String) async -> CheckOutcome {
        if !settings.probes.isEmpty {
            guard let prober = configuration.prober, let pid = table[id].pid,
                let location = table[id].record?.probeLocation(pid: pid)
            else { return .unknown("the container cannot be probed") }
            let outcome = await prober.outcome(of: settings.probes, at: location, timeout: settings.timeout)
            guard case .exited(let result) = outcome, result.exitCode == 0, !settings.command.isEmpty else {
                return outcome
            }
        }
        return await runCheck(settings.command, in: id, timeout: settings.timeout, isHealthCheck: true)
    }

    func forgetHealth(of id: String) {
        stepHealth(of: id, .suspended)
        table[id].health?.timer?.cancel()
        table[id].health = nil
    }

    /// Adds what is known of a container's health to its description.
    func describeHealth(_ info: inout ContainerInfo) {
        guard let machine = table[info.id].health?.machine else {
            // A container that is created but not started has its check ahead of it.
            if table[info.id].record?.healthSettings != nil { info.health = .starting }
            return
        }
        info.health = HealthStatus(rawValue: machine.status.rawValue) ?? .none
        info.failingStreak = machine.failingStreak
        info.healthChecks = machine.results.map {
            HealthCheck(start: $0.start, end: $0.end, exitCode: $0.exitCode, output: $0.output)
        }
    }
}
