import ContainerdAPI
import GRPCCore
import Glibc
package import Logging
package import SwarmCore
import SwarmModel

/// Stops all containers and containerd before the host shuts down, while the daemon is not running.
///
/// Exits are not recorded, so the next start sees what it sees after a power loss and starts everything again. A
/// recorded exit status of 0 would complete a job, and end a service that restarts only on failure.
package struct ContainerShutdown: Sendable {
    /// The longest grace period. It must fit into `TimeoutStopSec` of swarmd-shutdown.service.
    private static let maximumGracePeriod = Duration.seconds(120)
    private static let killTimeout = Duration.seconds(10)

    private let runtime: ContainerdRuntimeService
    private let logger: Logger

    package init(configuration: RuntimeConfiguration, logger: Logger) throws(SwarmError) {
        // Never started: starting it would record the exits.
        runtime = try ContainerdRuntimeService(configuration: configuration, logger: logger)
        self.logger = logger
    }

    /// Stops the containers concurrently, each with its own stop signal and grace period.
    package func run() async throws(SwarmError) {
        try await runtime.supervisor?.start()
        let processes = try await runtime.processes()
        let failures = await withTaskGroup(of: Bool.self) { group in
            for (id, process) in processes {
                let isPaused = process.status == .paused
                group.addTask { await stop(id, isPaused: isPaused) }
            }
            return await group.reduce(0) { $0 + ($1 ? 0 : 1) }
        }
        runtime.client.shutdown()
        await runtime.supervisor?.stop(everything: true)
        guard failures == 0 else {
            throw SwarmError(.internal, "failed to stop \(failures) of \(processes.count) containers: see the log")
        }
        logger.info("containers stopped", metadata: ["count": "\(processes.count)"])
    }

    /// - Returns: Whether the container and its shim are gone.
    private func stop(_ id: String, isPaused: Bool) async -> Bool {
        let record = try? runtime.recordFiles.read(of: id)
        let signal = record.flatMap { try? SignalName.number($0.stopSignal) } ?? UInt32(SIGTERM)
        // A frozen process cannot handle its stop signal. If this fails, SIGKILL follows.
        if isPaused { try? await runtime.client.resume(id) }
        if await !exits(id, after: signal, within: Self.gracePeriod(of: record)) {
            _ = await exits(id, after: UInt32(SIGKILL), within: Self.killTimeout)
        }
        do throws(SwarmError) {
            try await containerdOnce("Tasks.Delete") {
                _ = try await runtime.client.tasks.delete(
                    .with { $0.containerID = id }, options: ContainerdClient.quick)
            }
            return true
        } catch {
            logger.error("failed to stop a container", metadata: ["container.id": "\(id)", "error": "\(error)"])
            return false
        }
    }

    private static func gracePeriod(of record: ContainerRecord?) -> Duration {
        guard let record else { return ContainerSpec().effectiveStopGracePeriod }
        let requested = record.standalone?.stopTimeout.map { Duration.seconds($0) }
        let period = requested ?? record.spec.effectiveStopGracePeriod
        // A negative stop timeout means no limit.
        return period < .zero ? maximumGracePeriod : min(period, maximumGracePeriod)
    }

    private func exits(_ id: String, after signal: UInt32, within timeout: Duration) async -> Bool {
        // This fails if the process has already exited, in which case the wait returns at once.
        try? await containerdOnce("Tasks.Kill") {
            _ = try await runtime.client.tasks.kill(
                .with { ($0.containerID, $0.signal) = (id, signal) }, options: ContainerdClient.quick)
        }
        let deadline = ContinuousClock.now + timeout
        let exit = try? await containerd("Tasks.Wait") {
            let remaining = max(.zero, ContinuousClock.now.duration(to: deadline))
            return try await runtime.client.tasks.wait(
                .with { $0.containerID = id }, options: ContainerdClient.within(remaining))
        }
        return exit != nil
    }
}
