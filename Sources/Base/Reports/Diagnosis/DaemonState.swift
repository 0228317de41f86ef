package import SwarmCore

/// The facts that only the daemon has. The defaults describe a daemon that is in no swarm.
package struct DaemonState: Sendable {
    /// A network whose containers use addresses of `subnet`.
    package struct Network: Sendable {
        package var name: String
        package var subnet: IPv4Subnet
        package var isOverlay: Bool
        package var isIngress: Bool

        package init(name: String, subnet: IPv4Subnet, isOverlay: Bool = true, isIngress: Bool = false) {
            (self.name, self.subnet, self.isOverlay, self.isIngress) = (name, subnet, isOverlay, isIngress)
        }
    }

    /// Why the daemon did not answer; nil if it did.
    package var connectionError: String?
    package var isLocked = false
    package var swarmError: String?
    package var runtimeError: String?
    /// Nil if no trial container was due.
    package var trial: TrialOutcome?
    package var diskError: String?
    /// Why the latest scheduled backup failed.
    package var backupError: String?
    /// False if the daemon was given a containerd with `--containerd`.
    package var startsContainerd = true
    package var isInSwarm = false
    package var advertiseAddress: IPv4Address?
    package var peers: [IPv4Address] = []
    package var managerPort: UInt16 = 2377
    package var gossipPort: UInt16 = 7946
    package var dataPathPort: UInt16 = 4789
    /// WireGuard's ports, while the node has encrypted networks.
    package var encryptionPorts: [HostPort] = []
    /// The gateway's port, while the swarm has peers.
    package var peeringPorts: [HostPort] = []
    /// The name of the service that publishes each port.
    package var publishedPorts: [HostPort: String] = [:]
    package var networks: [Network] = []
    /// The latest time at which the swarm's leader changed an object that this node holds.
    package var latestChange: Timestamp?

    package init() {}

    /// The ports on which nodes reach each other.
    package var swarmPorts: [HostPort] {
        [
            HostPort(managerPort, "tcp"), HostPort(gossipPort, "tcp"), HostPort(gossipPort, "udp"),
            HostPort(dataPathPort, "udp"),
        ]
    }

    var isRunning: Bool { connectionError == nil }
}
