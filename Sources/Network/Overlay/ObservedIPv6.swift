package import LoadBalancer
package import SwarmCore

/// The kernel's IPv6 state. Networks, uplinks and containers without any have no entry.
package struct ObservedIPv6: Sendable, Equatable {
    package var host: IPv6Host = IPv6Host()
    package var networks: [String: IPv6Network] = [:]
    /// By network.
    package var uplinks: [String: IPv6Uplink] = [:]
    /// The networks whose uplink has a working translator.
    package var translators: Set<String> = []
    package var sandboxes: [String: IPv6Sandbox] = [:]
    /// The content of the host's table; nil if it is unknown.
    package var ruleset: IPv6HostRuleset?
    /// The ports that swarmd relays itself.
    package var relays: [PublishedPort.Key: HostRuleset.Target] = [:]

    package init() {}

    /// Discards the state that an IPv4 step destroys with a link or a namespace.
    package mutating func discard(before operation: NetworkOperation) {
        switch operation {
        case .removeSandbox(let id): sandboxes[id] = nil
        case .createSandbox(let sandbox): sandboxes[sandbox.id] = nil
        case .detach(_, let port): discard(port)
        case .attach(let attachment): discard(attachment.port)
        case .createNetwork(let network, _): networks[network.id]?.addresses = []
        case .openTunnel(let network, _): networks[network.id]?.neighbours = [:]
        case .closeTunnel(let id): networks[id]?.neighbours = [:]
        case .openUplink(let network, _, _): discardUplink(network.id)
        case .closeUplink(let id): discardUplink(id)
        case .removeNetwork(let id):
            networks[id] = nil
            discardUplink(id)
        default: break
        }
    }

    private mutating func discard(_ port: PortID) {
        sandboxes[port.sandboxID]?.addresses[port.index] = nil
        if sandboxes[port.sandboxID]?.route?.index == port.index { sandboxes[port.sandboxID]?.route = nil }
    }

    private mutating func discardUplink(_ id: String) {
        uplinks[id] = nil
        translators.remove(id)
    }
}

/// The host's own IPv6 configuration.
package struct IPv6Host: Sendable, Equatable {
    package enum Forwarding: Sendable, Equatable {
        /// `net.ipv6.conf.all.forwarding` is 0.
        case off
        /// swarmd has set it to 1.
        case ours
        /// Somebody else has, so the host is a router.
        case theirs
    }

    /// False if the kernel was built or booted without IPv6.
    package var isSupported: Bool = false
    /// Whether any link of the host has an IPv6 address, including loopback.
    package var isEnabled: Bool = false
    package var hasLoopback: Bool = false
    /// Whether the kernel can forward for single links (`force_forwarding`, since Linux 6.17).
    package var hasLinkForwarding: Bool = false
    package var forwarding: Forwarding = .off
    /// Without loopback and the uplinks. `isForwarding` is the link's `force_forwarding`.
    package var links: [ObservedHost.Link] = []
    /// The subnets on the host's own links, and the destinations of its other routes except default routes.
    package var attachedSubnets: [IPv6Subnet] = []
    package var routedSubnets: [IPv6Subnet] = []

    package init() {}

    /// Whether a route to the subnet would take addresses from a link of the host, or compete with another route.
    package func conflicts(with subnet: IPv6Subnet) -> Bool {
        attachedSubnets.contains(where: subnet.overlaps)
            || routedSubnets.contains { $0.overlaps(subnet) && $0.prefixLength >= subnet.prefixLength }
    }
}

/// The IPv6 state in a network's namespace.
package struct IPv6Network: Sendable, Equatable {
    /// The bridge's addresses: the gateway with the subnet's prefix length, and each virtual IP as a /128.
    package var addresses: Set<IPv6Subnet> = []
    /// The VXLAN device answers neighbour solicitations for these tasks on other nodes.
    package var neighbours: [IPv6Address: MACAddress] = [:]

    package init() {}
}

/// The IPv6 state of an uplink, apart from its translator.
package struct IPv6Uplink: Sendable, Equatable {
    /// Both ends have their addresses, and the network's default route uses them. Nil if only a part of that is there.
    package var isConnected: Bool? = false
    /// Lets replies to the host's clients of `::1` come in by this link.
    package var hasLoopbackRoute: Bool = false
    /// The subnets that the host routes into the network.
    package var routes: Set<IPv6Subnet> = []

    package init() {}
}

/// The IPv6 state in a container's namespace.
package struct IPv6Sandbox: Sendable, Equatable {
    package struct DefaultRoute: Sendable, Equatable {
        package var gateway: IPv6Address
        package var index: Int

        package init(gateway: IPv6Address, index: Int) { (self.gateway, self.index) = (gateway, index) }
    }

    /// By interface index; `eth0` is 0.
    package var addresses: [Int: IPv6Subnet] = [:]
    package var route: DefaultRoute?
    /// The container has set `net.ipv6.conf.all.disable_ipv6`, which is no damage.
    package var hasDisabledIPv6: Bool = false

    package init() {}
}
