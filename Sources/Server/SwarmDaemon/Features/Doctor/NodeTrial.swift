import ContainerdRuntime
import Diagnostics
import HostSystem
import LinuxNetwork
import LoadBalancer
import Overlay
import Reports
import SwarmCore
import SwarmModel
import SwarmNode

/// Gives a container a network and a published port as a task gets them, and lets it try both.
///
/// Callers share the trial that is running. It goes on without them, so it always cleans up.
@NodeLoop
final class NodeTrial {
    private static let portAttempts = 3

    private let node: NodeParts
    /// Nil on a node without a real kernel.
    private var host: (kernel: KernelNetwork, runtime: ContainerdRuntimeService)?
    private var running: Task<TrialOutcome, Never>?
    private var cleaning: Task<Void, Never>?

    init(_ node: NodeParts) { self.node = node }

    /// Removes the container of a daemon that was killed.
    func start(on host: DaemonHost) {
        self.host = (host.kernel, host.runtime)
        cleaning = Task { await host.runtime.removeTrial() }
    }

    /// Gives a trial that is under way a moment to clean up, and starts no other.
    func finish() async {
        host = nil
        guard let running else { return }
        _ = await Task { await Deadline.value(within: .seconds(5)) { await running.value } }.value
    }

    func outcome(within timeout: Duration) async -> TrialOutcome? {
        guard let host else { return nil }
        let trial =
            running
            ?? Task {
                defer { running = nil }
                await cleaning?.value
                return await run(host.kernel, host.runtime)
            }
        running = trial
        return await Deadline.value(within: timeout) { await trial.value }
            ?? .inconclusive("it took more than \(timeout.components.seconds) s, so the node may be overloaded")
    }

    private func run(_ kernel: KernelNetwork, _ runtime: ContainerdRuntimeService) async -> TrialOutcome {
        // An address from the daemon's start may be another machine's by now.
        let found = try? await BlockingWork.run { (IPv4Address(MachineFacts.defaultAddress()), kernel.hostRoutes()) }
        let address = found?.0.flatMap { $0.octets.0 == 127 ? nil : $0 }
        let (updater, generation) = (node.networkUpdater, node.view.generation)
        var generator = SystemRandomNumberGenerator()
        var outcome = TrialOutcome.inconclusive("no subnet or port is free for it")
        for _ in 0..<Self.portAttempts {
            guard let desired = updater.networking else {
                return .inconclusive("the node does not know its networks yet")
            }
            guard
                let network = TrialNetwork(
                    beside: desired, routes: found?.1 ?? [], address: address, targetPort: TrialProgram.port,
                    using: &generator)
            else { continue }
            let failures = await updater.setTrial(network)
            let isPortTaken = failures.ports[network.portKey] != nil
            if let reason = failures.containers[TrialNetwork.id] ?? failures.ports[network.portKey] {
                // nftables repeats its error for each rule.
                outcome = .noNetwork(String(reason.prefix { !$0.isNewline }))
            } else {
                outcome = await runtime.runTrial(
                    namespace: kernel.namespacePath(of: TrialNetwork.id),
                    resolvConf: DNSConfig(options: ["timeout:2", "attempts:3"]).resolverFile(isOnOverlay: true),
                    service: TrialNetwork.id, port: network.port, address: address)
            }
            let isDisplaced = node.view.generation != generation || updater.networking.map(network.fits) != true
            await updater.setTrial(nil)
            if isDisplaced { return .inconclusive("the node's networks changed meanwhile") }
            if !isPortTaken { break }
        }
        return outcome
    }
}
