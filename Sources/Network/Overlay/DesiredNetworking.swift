package import LoadBalancer
package import SwarmCore

/// All that this node's kernel must hold for its tasks, as one value; the adapter makes the kernel match.
package struct DesiredNetworking: Sendable, Equatable {
    /// By network id: those with tasks on this node, and the ingress network.
    package var networks: [String: DesiredNetwork]
    /// By container id: one network namespace each.
    package var sandboxes: [String: DesiredSandbox]
    /// Ingress-mode and host-mode ports of this node.
    package var publishedPorts: [PublishedPort]
    /// Nil on a node that no other can reach: its networks end here.
    package var tunnel: DesiredTunnel?
    /// The parents of networks that are there also while no container is on them.
    package var parents: Set<String> = []
    /// Containers of which nobody has said yet whether they stay. Their processes may be in their namespaces already:
    /// one that is made anew would be another.
    package var untouched: Set<String> = []
    /// The gateway of the predefined `bridge`, with its prefix length. It leads to the host also without containers.
    package var bridgeGateway: IPv4Subnet?
    package var policy = DesiredPolicy()
    package var daemonPorts = DaemonPorts()

    package init(
        networks: [String: DesiredNetwork] = [:], sandboxes: [String: DesiredSandbox] = [:],
        publishedPorts: [PublishedPort] = [], tunnel: DesiredTunnel? = nil
    ) {
        (self.networks, self.sandboxes, self.publishedPorts) = (networks, sandboxes, publishedPorts)
        self.tunnel = tunnel
    }
}

/// What all VXLAN devices of this node have in common (RFC 7348).
package struct DesiredTunnel: Sendable, Hashable {
    /// What VXLAN adds to a packet over IPv4: outer IP 20, UDP 8, VXLAN 8, inner Ethernet 14 bytes.
    package static let overhead = 50

    /// This node's data-path address; the link that holds it decides how big packets may be. Behind NAT no link
    /// holds it.
    package var address: IPv4Address
    /// The same on all nodes.
    package var port: UInt16
    /// The data-path addresses of all other members; from elsewhere no frame is taken.
    package var peers: Set<IPv4Address>

    package init(address: IPv4Address, port: UInt16 = 4789, peers: Set<IPv4Address> = []) {
        (self.address, self.port, self.peers) = (address, port, peers)
    }
}

/// One network's sandbox namespace on this node: its bridge, its gateway, its balancer and its way out.
package struct DesiredNetwork: Sendable, Equatable {
    /// Of a bridge network without the MTU option.
    package static let bridgeMTUMax = 1500

    package var id: String
    package var name: String
    package var subnet: IPv4Subnet
    /// Owned by the bridge of every node's sandbox (anycast).
    package var gateway: IPv4Address
    /// At most; a network takes less where the host's link carries less.
    package var mtu: Int
    /// The user has set the MTU of this bridge network, so it does not follow the host's link.
    package var hasFixedMTU = false
    /// Nil for a network that no other node has.
    package var vni: UInt32?
    /// No way out and no published ports.
    package var isInternal: Bool
    package var isIngress: Bool
    /// The node's own address on the ingress network, nil elsewhere. All nodes have the same one (anycast): replies go
    /// back by the bridge's hardware address, which is each node's own.
    package var nodeAddress: IPv4Address?
    package var services: KeyedList<VirtualService>
    /// Tasks on other nodes: their address here, and their node's data-path address.
    package var remotes: RemoteTasks
    /// The tasks whose connections are reset: those lost with their node, and those that are not the primary.
    package var lost: Set<IPv4Address> = []
    /// With one, there is no namespace, bridge, balancer or way out: containers are on the parent's LAN by themselves.
    package var parent: DesiredParent?
    /// Nil unless the network is dual-stack.
    package var ipv6: IPv6Mapping?
    /// Whether its traffic between nodes goes through WireGuard; see ``EncryptedTunnel``.
    package var isEncrypted = false
    /// Nil unless the network needs a second, encrypted VXLAN device for the peers beyond public links.
    package var publicLinks: LinkEncryption?

    package init(
        id: String, name: String, subnet: IPv4Subnet, gateway: IPv4Address, mtu: Int, vni: UInt32?,
        isInternal: Bool, isIngress: Bool, nodeAddress: IPv4Address?, services: [VirtualService],
        remotes: [IPv4Address: IPv4Address] = [:]
    ) {
        self.remotes = RemoteTasks(remotes)
        (self.id, self.name, self.subnet, self.gateway, self.mtu) = (id, name, subnet, gateway, mtu)
        (self.vni, self.isInternal, self.isIngress) = (vni, isInternal, isIngress)
        (self.nodeAddress, self.services) = (nodeAddress, KeyedList(services))
    }
}

/// One container's network namespace.
package struct DesiredSandbox: Sendable, Equatable {
    package var id: String
    /// In order: the first becomes `eth0`.
    package var interfaces: [DesiredInterface]
    /// The network of its published ports and, without `egress`, of its default route; nil leaves no way out.
    package var defaultNetwork: String?
    package var egress: DesiredEgress?
    package var ownRouting: OwnRouting?
    /// Nil if it may connect to every address.
    package var egressLimit: EgressLimit?
    /// Whether it may connect to a cloud's metadata service, as far as its egress lists allow.
    package var reachesMetadata = false
    /// Kernel settings of the namespace, by their path under /proc/sys.
    package var sysctls: [String: String] = [:]

    package init(id: String, interfaces: [DesiredInterface], defaultNetwork: String?) {
        (self.id, self.interfaces, self.defaultNetwork) = (id, interfaces, defaultNetwork)
    }
}

/// One container's end on one network.
package struct DesiredInterface: Sendable, Equatable {
    package var networkID: String
    package var address: IPv4Address
    package var prefixLength: Int
    package var mac: MACAddress

    package init(networkID: String, address: IPv4Address, prefixLength: Int, mac: MACAddress) {
        (self.networkID, self.address, self.prefixLength, self.mac) = (networkID, address, prefixLength, mac)
    }
}
