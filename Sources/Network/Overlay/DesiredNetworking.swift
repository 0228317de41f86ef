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
    /// Those of them that were lost with their node, so that nobody will close their connections.
    package var lost: Set<IPv4Address> = []
    /// With one, there is no namespace, bridge, balancer or way out: containers are on the parent's LAN by themselves.
    package var parent: DesiredParent?
    /// Nil unless the network is dual-stack.
    package var ipv6: IPv6Mapping?
    /// Whether its traffic between nodes goes through WireGuard; see ``EncryptedTunnel``.
    package var isEncrypted = false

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

/// A virtual address and the running, healthy tasks behind it.
package struct VirtualService: Sendable, Equatable, Identifiable {
    package var id: String
    package var virtualIP: IPv4Address
    package var backends: [IPv4Address]
    package var policy: BalancingPolicy

    package init(id: String, virtualIP: IPv4Address, backends: [IPv4Address], policy: BalancingPolicy = .init()) {
        (self.id, self.virtualIP, self.backends, self.policy) = (id, virtualIP, backends, policy)
    }
}

/// One container's network namespace.
package struct DesiredSandbox: Sendable, Equatable {
    package var id: String
    /// In order: the first becomes `eth0`.
    package var interfaces: [DesiredInterface]
    /// The network whose gateway is the default route; nil leaves no way out.
    package var defaultNetwork: String?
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

package enum TransportProtocol: String, Sendable, Hashable {
    case tcp, udp, sctp

    /// The IP protocol number.
    package var number: UInt8 {
        switch self {
        case .tcp: 6
        case .udp: 17
        case .sctp: 132
        }
    }
}

/// A port of this node that leads to tasks.
package struct PublishedPort: Sendable, Equatable {
    package enum Mode: Sendable { case ingress, host }
    package var transport: TransportProtocol
    package var publishedPort: UInt16
    package var targetPort: UInt16
    package var mode: Mode
    package struct Key: Sendable, Hashable, Comparable, CustomStringConvertible {
        package var transport: TransportProtocol
        package var port: UInt16
        /// The one address of this node at which the port is open; nil is all of them.
        package var address: IPv4Address?
        /// Instead of `address`, for a port that is open for IPv6 only: its one address, or `::` for all of them.
        package var ipv6Address: IPv6Address?

        package init(transport: TransportProtocol, port: UInt16, address: IPv4Address? = nil) {
            (self.transport, self.port, self.address) = (transport, port, address)
        }

        package var onAllAddresses: Key { Key(transport: transport, port: port) }
        /// Whether the port is open on only some of the node's addresses.
        package var isBound: Bool { address != nil || ipv6Address != nil }
        /// Nil unless the port is open on one IPv6 address only.
        package var boundIPv6Address: IPv6Address? { ipv6Address.flatMap { $0.high | $0.low == 0 ? nil : $0 } }

        /// The whole key as one number: a node may have tens of thousands to hash and sort.
        private var packed: UInt64 {
            let host: UInt64 = address.map { 1 << 32 | UInt64($0.value) } ?? (ipv6Address == nil ? 0 : 2 << 32)
            return UInt64(port) << 48 | UInt64(transport.number) << 40 | host
        }

        package static func == (left: Key, right: Key) -> Bool {
            left.packed == right.packed && left.ipv6Address == right.ipv6Address
        }
        package static func < (left: Key, right: Key) -> Bool {
            guard left.packed == right.packed, let first = left.ipv6Address, let second = right.ipv6Address else {
                return left.packed < right.packed
            }
            return first < second
        }
        package func hash(into hasher: inout Hasher) { hasher.combine(packed) }

        /// `8080/tcp`, `127.0.0.1:8080/tcp` or `[::1]:8080/tcp`.
        package var description: String {
            (address.map { "\($0):" } ?? ipv6Address.map { "[\($0)]:" } ?? "") + "\(port)/\(transport.rawValue)"
        }
    }

    package var key: Key {
        var key = Key(transport: transport, port: publishedPort, address: hostAddress)
        key.ipv6Address = hostAddress6
        return key
    }
    /// Addresses on the ingress network, or on the task's default network in host mode.
    package var backends: [IPv4Address]
    /// The one address of this node at which the port is open; nil is all of them.
    package var hostAddress: IPv4Address?
    package var policy = BalancingPolicy()
    /// Whether the backends also have their network's IPv6 addresses.
    package var isDualStack = false
    /// As ``Key/ipv6Address``.
    package var hostAddress6: IPv6Address?
    /// Published on `0.0.0.0`: IPv6 clients are refused.
    package var isIPv4Only = false

    package init(
        transport: TransportProtocol, publishedPort: UInt16, targetPort: UInt16, mode: Mode,
        backends: [IPv4Address]
    ) {
        (self.transport, self.publishedPort, self.targetPort) = (transport, publishedPort, targetPort)
        (self.mode, self.backends) = (mode, backends)
    }
}
