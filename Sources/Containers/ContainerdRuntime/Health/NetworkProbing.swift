package import Execution
import SwarmModel

/// Runs TCP and HTTP checks. A cancelled check ends soon.
package protocol NetworkProbing: Sendable {
    func run(_ check: ProbeCheck, at location: ProbeTarget.Location) async -> ProbeOutcome
    /// The listening sockets of a network namespace, or without one, those of the processes. Nil if they are unknown.
    func sockets(in namespace: String?, of processes: [Int]) async -> [BoundSocket]?
}

extension NetworkProbing {
    /// Runs the checks until one fails, and reports them as a command that exits with 0 or 1.
    func outcome(of checks: [ProbeCheck], at location: ProbeTarget.Location, timeout: Duration) async -> CheckOutcome {
        let work: Task<CheckOutcome, Never> = Task {
            for check in checks {
                switch await run(check, at: location) {
                case .passed, .warned: continue
                case .failed(let reason): return .exited(CommandResult(exitCode: 1, output: "\(check): \(reason)"))
                case .inconclusive(let reason): return .unknown(reason)
                }
            }
            return .exited(CommandResult(exitCode: 0, output: checks.map { "\($0): passed" }.joined(separator: ", ")))
        }
        defer { work.cancel() }
        return await CheckTimer(timeout: timeout, isRunning: { true }).outcome(of: work)
    }
}

extension ContainerRecord {
    /// A probe takes the place of the image's command, but not of the task's own.
    var healthSettings: HealthSettings? {
        var configuration: HealthConfig? = healthcheck
        if healthProbe != nil { configuration?.test = spec.healthcheck?.test }
        return HealthSettings(configuration, probe: healthProbe)
    }

    func probeLocation(pid: Int) -> ProbeTarget.Location {
        let namespace: String = networkNamespace ?? "/proc/\(pid)/ns/net"
        return .container(
            id: id, namespace: namespace.isEmpty ? nil : namespace, addresses: healthProbe?.addresses ?? [])
    }
}
