import LoadBalancer
package import SwarmCore

/// The parts of the host's network that belong to the administrator and to other programs.
package struct ObservedHost: Sendable, Equatable {
    package struct Link: Sendable, Equatable {
        package var name: String
        package var isBridge: Bool
        /// `net.ipv4.conf.NAME.forwarding`: whether packets that arrive on this link may be routed.
        package var isForwarding: Bool
        /// Somebody else has enabled forwarding on it, so swarmd neither restricts nor disables that.
        package var isForwardingForOthers: Bool = false

        package init(name: String, isBridge: Bool = false, isForwarding: Bool = false) {
            (self.name, self.isBridge, self.isForwarding) = (name, isBridge, isForwarding)
        }

        /// `docker0`, `docker_gwbridge`, or `br-` and twelve digits of a network's identifier.
        package var isDockerBridge: Bool {
            let suffix: Substring = name.dropFirst(3)
            let isNumbered: Bool = name.hasPrefix("br-") && suffix.count == 12 && suffix.allSatisfy(\.isHexDigit)
            return isBridge && (isNumbered || name == "docker0" || name == "docker_gwbridge")
        }
    }

    package struct Route: Sendable, Equatable {
        package var destination: IPv4Subnet
        /// The destination is attached to a link of the host, not behind a gateway.
        package var isOnLink: Bool

        package init(destination: IPv4Subnet, isOnLink: Bool) {
            (self.destination, self.isOnLink) = (destination, isOnLink)
        }
    }

    /// Without loopback and without the uplinks.
    package var links: [Link] = []
    /// Of the main table, without default routes and without the routes through uplinks.
    package var routes: [Route] = []
    /// Without those of the uplinks.
    package var addresses: [IPv4Address] = []
    /// All that the host takes for its own, also by a local route.
    package var localSubnets: [IPv4Subnet] = []
    /// The MTU of the link that carries the default route.
    package var defaultMTU: Int?
    /// `net.ipv4.ip_forward`. swarmd never sets it, so if it is on, somebody else wants the host to route.
    package var isRouter: Bool = false

    package init() {}

    /// Whether a route to the subnet would take addresses from a link of the host, or compete with another route.
    package func conflicts(with subnet: IPv4Subnet) -> Bool {
        routes.contains { route in
            route.destination.overlaps(subnet)
                && (route.isOnLink || route.destination.prefixLength >= subnet.prefixLength)
        }
    }

    /// Whether another program uses the uplink's addresses. Many hosts route all of 169.254.0.0/16, which is no use.
    func conflicts(with uplink: Uplink) -> Bool {
        routes.contains { $0.destination.prefixLength > 16 && $0.destination.overlaps(uplink.subnet) }
    }
}
