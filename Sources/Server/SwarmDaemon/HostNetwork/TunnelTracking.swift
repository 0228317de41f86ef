import HostSystem
import LinuxNetwork
import Logging
import NIOPosix
import Reports

/// Keeps VXLAN packets out of the host's connection table, unless the host's firewall might then drop them.
enum TunnelTracking {
    /// For a firewall that could not be read.
    private static let retryDelay: Duration = .seconds(60)

    /// Reads the firewall after each change to it, until the task is cancelled.
    static func run(_ network: KernelNetwork, logger: Logger) async {
        var retry: Task<Void, any Error>?
        var loggedReason: String?
        defer { retry?.cancel() }
        for await _ in network.firewallEvents.stream {
            retry?.cancel()
            guard let revision = await network.firewallRevision, let host = await readFirewalls() else { continue }
            if !host.firewallErrors.isEmpty {
                retry = Task {
                    try await Task.sleep(for: retryDelay)
                    network.firewallEvents.continuation.yield()
                }
            }
            let reason: String? = reasonToTrack(HostPort(revision.tunnelPort, "udp"), on: host)
            await network.setTunnelTracking(reason != nil, for: revision)
            if let reason, reason != loggedReason {
                logger.info("overlay packets stay in the host's connection table", metadata: ["reason": "\(reason)"])
            }
            loggedReason = reason
        }
    }

    private static func reasonToTrack(_ port: HostPort, on host: HostFacts) -> String? {
        if let error = host.firewallErrors.first { return "cannot read the firewall: \(error)" }
        return host.firewalls.first { $0.needsTracking(of: port) }.map {
            "\($0.name) filters \(port) by connection state; make those rules match both new and untracked packets"
        }
    }

    private static func readFirewalls() async -> HostFacts? {
        try? await NIOThreadPool.singleton.runIfActive {
            var host: HostFacts = HostFacts()
            HostInspector.addFirewalls(to: &host)
            return host
        }
    }
}
