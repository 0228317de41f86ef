import HostSystem
import LinuxNetwork
import Logging
import NIOPosix
import Reports

/// Keeps VXLAN packets out of the host's connection table, unless the host's firewall might then drop them.
enum TunnelTracking {
    private static let interval: Duration = .seconds(1)
    /// For a firewall that could not be read.
    private static let retryDelay: Duration = .seconds(60)

    /// Reads the firewall after each change to it, until the task is cancelled.
    static func run(_ network: KernelNetwork, logger: Logger) async {
        var checked: FirewallRevision?
        var retryAt: ContinuousClock.Instant?
        var loggedReason: String?
        while (try? await Task.sleep(for: interval)) != nil {
            guard let revision = await network.firewallRevision,
                revision != checked || retryAt.map({ $0 <= .now }) == true, let host = await readFirewalls()
            else { continue }
            (checked, retryAt) = (revision, host.firewallErrors.isEmpty ? nil : .now + retryDelay)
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
