package import SwarmCore

/// How one service's new connections are treated, beyond round robin. The default value is plain round robin.
package struct BalancingPolicy: Sendable, Equatable {
    /// Tasks of a new version, which get a share of the new connections. They are not among the service's backends.
    package struct Canary: Sendable, Equatable {
        /// Its counters have this name.
        package var serviceID: String
        package var share: Share
        package var backends: [IPv4Address]

        package init(serviceID: String, share: Share, backends: [IPv4Address]) {
            (self.serviceID, self.share, self.backends) = (serviceID, share, backends)
        }
    }

    /// Shares of new connections that fail on purpose. The kernel ends them at `expiry`.
    package struct Faults: Sendable, Equatable {
        package var reset: Share
        package var drop: Share
        package var expiry: Timestamp

        package init(reset: Share, drop: Share, expiry: Timestamp) {
            (self.reset, self.drop, self.expiry) = (reset, drop, expiry)
        }
    }

    /// Names the service's rules on the host. Empty for a service without options.
    package var serviceID: String = ""
    package var hashesSource: Bool = false
    package var canary: Canary?
    /// For each client address.
    package var rateLimit: ConnectionRate?
    package var faults: Faults?
    /// The node's addresses on which the service's ports are published; empty is all.
    package var addresses: [IPSubnet] = []
    /// The clients that may connect to its published ports; empty is all.
    package var clients: [IPSubnet] = []

    package init() {}

    /// Whether round robin is all that a network's namespace has to do.
    var isPlain: Bool { !hashesSource && canary == nil && rateLimit == nil && faults == nil }

    /// Without what the host enforces for a published port.
    var behindHost: BalancingPolicy {
        var policy: BalancingPolicy = BalancingPolicy()
        (policy.hashesSource, policy.canary, policy.faults) = (hashesSource, canary, faults)
        return policy
    }
}

/// New connections to a service with a canary, since its share last changed.
package struct CanaryConnections: Sendable, Equatable, Codable {
    package var stable: UInt64
    package var canary: UInt64

    package init(stable: UInt64 = 0, canary: UInt64 = 0) { (self.stable, self.canary) = (stable, canary) }
}
