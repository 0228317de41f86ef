import ContainerdAPI
import GRPCCore
import HostSystem
import Logging
import SwarmCore
import SwiftProtobuf

/// Probes containerd, performs the effects of ``ContainerdWatchdog``, and rotates containerd's log.
actor ContainerdMonitor {
    private let client: ContainerdClient
    /// Nil for a containerd that is not ours.
    private let supervisor: ContainerdSupervisor?
    private let logger: Logger
    private var watchdog: ContainerdWatchdog = ContainerdWatchdog()
    private var probe: Task<Void, Never>?
    private var hasAnswered: Bool = false

    init(client: ContainerdClient, supervisor: ContainerdSupervisor?, logger: Logger) {
        (self.client, self.supervisor, self.logger) = (client, supervisor, logger)
    }

    var isResponsive: Bool { watchdog.isResponsive }

    /// Runs until the task is cancelled.
    func run(tick: Duration = ContainerdWatchdog.tick) async {
        defer { probe?.cancel() }
        var starvedUntil: ContinuousClock.Instant = .now
        while true {
            // A probe may outlast many ticks: a late answer still shows that containerd is only slow.
            if probe == nil { probe = Task { await ask() } }
            let due: ContinuousClock.Instant = .now + Ticks.delay(every: tick)
            do { try await Task.sleep(until: due) } catch { return }
            if .now - due > .milliseconds(500) { starvedUntil = .now + tick * 3 }
            var observation: ContainerdWatchdog.Observation =
                exchange(&hasAnswered, with: false) ? .answered : await supervisor?.activity() ?? .unknown
            // containerd may be idle because this process has not had the time to ask it.
            if observation == .idle, .now < starvedUntil { observation = .busy }
            switch watchdog.receive(observation) {
            case .reportUnresponsive:
                let remedy: String = supervisor == nil ? "Restart it if this lasts" : "It is restarted if this lasts"
                logger.warning(
                    "containerd is not responding; containers keep running, and this node gets no new tasks. \(remedy)")
            case .restart: await supervisor?.restartHungProcess()
            case .reportRecovered: logger.info("containerd is responding again")
            case nil: break
            }
            await supervisor?.log.rotateIfFull()
        }
    }

    /// Deleting a lease that does not exist needs the write lock of containerd's database, and writes nothing.
    private func ask() async {
        defer { probe = nil }
        do throws(SwarmError) {
            try await containerd("Leases.Delete", isRepeatable: false) {
                _ = try await client.leases.delete(.with { $0.id = "swarmd-probe" }, options: ContainerdClient.slow)
            }
            hasAnswered = true
        } catch {
            hasAnswered = !error.isUnanswered
        }
    }
}
