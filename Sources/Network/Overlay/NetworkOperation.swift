package import LoadBalancer
package import SwarmCore

/// One step towards the desired state. Each is idempotent enough to be planned again after it failed.
package enum NetworkOperation: Sendable, Equatable {
    case removeSandbox(String)
    /// Deletes one bridge port, and with it the container's end; of a network with a parent, the container's link.
    case detach(networkID: String, port: PortID)
    /// Makes the namespace, its bridge and the gateway address.
    case createNetwork(DesiredNetwork, mac: MACAddress)
    case closeTunnel(networkID: String)
    /// Makes the VXLAN device, empty of entries.
    case openTunnel(DesiredNetwork, ObservedTunnel)
    /// Replaces the encrypted VXLAN device for the peers beyond public links with an empty one, or removes it.
    case setPublicTunnel(DesiredNetwork, ObservedTunnel?)
    /// Gives all links of the network the size of packet that it carries.
    case setMTU(DesiredNetwork)
    case setForwarding(networkID: String, [ForwardingChange])
    case closeUplink(networkID: String)
    /// Creates the link between the network and the host, its addresses, and the network's default route.
    case openUplink(DesiredNetwork, Uplink, mac: MACAddress?)
    case addHostRoute(networkID: String, IPv4Subnet)
    /// Removes the host's route to the network's subnet.
    case removeHostRoute(DesiredNetwork)
    /// Makes a bridge network's gateway an address of the host.
    case setHostGateway(IPv4Address, isPresent: Bool)
    case setGateway(networkID: String, GatewayTable)
    /// Sets IPv4 forwarding on links of the host.
    case setLinkForwarding([String], isOn: Bool)
    case createSandbox(DesiredSandbox)
    case attach(Attachment)
    /// Nil removes the default route.
    case setDefaultRoute(sandboxID: String, gateway: IPv4Address?)
    /// Nil: answers take the nearest way, as everything does.
    case setReturnPath(sandboxID: String, ReturnPath?)
    case addVirtualIP(networkID: String, IPv4Address)
    /// Brings the network's rules to this content in atomic steps.
    case setBalancer(networkID: String, BalancerTable)
    case removeVirtualIP(networkID: String, IPv4Address)
    case reservePort(PublishedPort.Key)
    case setHostRuleset(HostRuleset)
    case releasePort(PublishedPort.Key)
    case removeNetwork(String)
    /// The link of a VLAN that was made for networks that are gone.
    case removeVLAN(String)

    /// Whom a failure of this step is reported to.
    package enum Subject: Sendable, Hashable {
        case network(String), sandbox(String), port(PublishedPort.Key), host
    }

    package var subject: Subject {
        switch self {
        case .removeSandbox(let id), .setDefaultRoute(let id, _), .setReturnPath(let id, _): .sandbox(id)
        case .createSandbox(let sandbox): .sandbox(sandbox.id)
        case .attach(let attachment): .sandbox(attachment.port.sandboxID)
        case .detach(_, let port): .sandbox(port.sandboxID)
        case .createNetwork(let network, _), .openUplink(let network, _, _), .openTunnel(let network, _),
            .setPublicTunnel(let network, _), .setMTU(let network), .removeHostRoute(let network):
            .network(network.id)
        case .closeTunnel(let id), .setForwarding(let id, _), .closeUplink(let id), .addHostRoute(let id, _),
            .setGateway(let id, _),
            .addVirtualIP(let id, _), .setBalancer(let id, _), .removeVirtualIP(let id, _),
            .removeNetwork(let id):
            .network(id)
        case .reservePort(let key), .releasePort(let key): .port(key)
        case .setHostRuleset, .removeVLAN, .setLinkForwarding, .setHostGateway: .host
        }
    }

    /// What was done, for the log of repairs.
    package var summary: String {
        switch self {
        case .removeSandbox(let id): "removed the namespace of container \(id)"
        case .detach(let network, let port): "removed interface \(port) from network \(network)"
        case .closeTunnel(let id): "removed the tunnel of network \(id)"
        case .openTunnel(let network, _): "created the tunnel of network \(network.name)"
        case .setPublicTunnel(let network, let tunnel):
            "\(tunnel == nil ? "removed" : "created") the tunnel of network \(network.name) for public links"
        case .setMTU(let network): "set the packet size of network \(network.name) to \(network.mtu)"
        case .setForwarding(let id, let changes): "changed \(changes.count) forwarding entries of network \(id)"
        case .createNetwork(let network, _): "created the namespace of network \(network.name)"
        case .closeUplink(let id): "removed the link between network \(id) and the host"
        case .openUplink(let network, _, _): "created the link between network \(network.name) and the host"
        case .addHostRoute(_, let subnet): "added the host's route to \(subnet)"
        case .removeHostRoute(let network): "removed the host's route to \(network.subnet.canonical)"
        case .setHostGateway(let address, let isPresent):
            "\(isPresent ? "added" : "removed") the host's gateway address \(address)"
        case .setGateway(let id, _): "loaded the NAT rules of network \(id)"
        case .setLinkForwarding(let links, let isOn):
            "\(isOn ? "enabled" : "disabled") forwarding on \(links.joined(separator: ", "))"
        case .createSandbox(let sandbox): "created the namespace of container \(sandbox.id)"
        case .attach(let attachment): "attached \(attachment.port) to network \(attachment.network.name)"
        case .setDefaultRoute(let id, let gateway):
            "set the default route of container \(id) to \(gateway.map(\.description) ?? "none")"
        case .setReturnPath(let id, let path):
            "set the return path of container \(id) to \(path?.gateway.description ?? "none")"
        case .addVirtualIP(let id, let address): "added virtual address \(address) to network \(id)"
        case .setBalancer(let id, _): "loaded the rules of network \(id)"
        case .removeVirtualIP(let id, let address): "removed virtual address \(address) from network \(id)"
        case .reservePort(let key): "reserved port \(key)"
        case .setHostRuleset: "loaded the rules of the host"
        case .releasePort(let key): "released port \(key)"
        case .removeNetwork(let id): "removed the namespace of network \(id)"
        case .removeVLAN(let link): "removed \(link), the link of a VLAN"
        }
    }
}

/// By which way a container answers whoever came in by a port of the node.
///
/// Clients keep their addresses. One on a LAN that the container has a link on (macvlan) would be answered there, the
/// nearest way, with an address that the LAN does not know.
package struct ReturnPath: Sendable, Hashable {
    /// What leaves with this address, the container's own on its default network, goes back over that network.
    package var address: IPv4Address
    package var gateway: IPv4Address
    /// As ``DesiredEgress/datagramPorts``.
    package var datagramPorts: [ClosedRange<UInt16>] = []
    /// If set, only replies go back this way.
    package var ownRouting: OwnRouting?

    package init(address: IPv4Address, gateway: IPv4Address) { (self.address, self.gateway) = (address, gateway) }
}

/// One interface of one container on one network.
package struct Attachment: Sendable, Equatable {
    package struct Network: Sendable, Equatable {
        package var id: String
        package var name: String
        package var mtu: Int
        package var parent: DesiredParent?
    }
    package var port: PortID
    package var network: Network
    package var interface: DesiredInterface
    /// It is created first but gets the highest index. Java lists interfaces from the newest, and others by index.
    package var isListedLast = false
}
