import Glibc
import HostSystem
import LoadBalancer
import Logging
import Overlay
import SwarmCore

extension KernelNetwork {
    // MARK: - Uplinks

    func uplinkDevice() throws(SwarmError) -> UplinkDevice {
        UplinkDevice(
            host: try startedHost().netlink, hostNamespace: configuration.hostNamespace,
            prefix: configuration.namePrefix)
    }

    func openUplink(_ network: DesiredNetwork, _ uplink: Uplink, mac: MACAddress?) throws(SwarmError) {
        let device = try uplinkDevice()
        let mac = mac ?? MACAddress(derivedFrom: uplink.hostAddress)
        observed.nextUplink = max(observed.nextUplink, uplink.number + 1)
        try device.create(
            uplink, for: network, mac: mac, inner: try handles(network.id).netlink, namespace: networkPath(network.id))
        observed.networks[network.id]?.uplink = ObservedUplink(
            name: uplink.name(prefix: device.prefix), uplink: uplink, mac: mac, isWorking: true)
        networkHandles[network.id]?.uplinkAddress = uplink.networkAddress
    }

    func closeUplink(_ id: String) throws(SwarmError) {
        guard let uplink = observed.networks[id]?.uplink else { return }
        try startedHost().netlink.deleteLink(uplink.name)
        observed.networks[id]?.uplink = nil
    }

    /// Makes these the host's routes into the network. New ones come first, and never replace another program's.
    func setHostRoutes(_ id: String, _ routes: Set<IPv4Subnet>) throws(SwarmError) {
        guard let found = observed.networks[id]?.uplink, let uplink = found.uplink else {
            throw SwarmError(.notFound, "network \(id) has no link to the host")
        }
        for route in routes.subtracting(found.routes) {
            try uplinkDevice().setRoute(route, through: uplink, isPresent: true)
            observed.networks[id]?.uplink?.routes.insert(route)
        }
        for route in found.routes.subtracting(routes) {
            try uplinkDevice().setRoute(route, through: uplink, isPresent: false)
            observed.networks[id]?.uplink?.routes.remove(route)
        }
    }

    /// UDP flows start again through NAT.
    func removeHostRoute(_ network: DesiredNetwork) throws(SwarmError) {
        let subnet = network.subnet.canonical
        try setHostRoutes(network.id, [])
        forget(.udp, in: configuration.hostNamespace) { $0.directAddress.map(subnet.contains) == true }
        forget(.udp, in: networkPath(network.id)) { subnet.contains($0.source) != subnet.contains($0.answerer) }
    }

    // MARK: - Containers

    func createSandbox(_ sandbox: DesiredSandbox) throws(SwarmError) {
        let path = namespacePath(of: sandbox.id)
        removeNetworkNamespace(path)
        let sysctls = sandbox.sysctls
        let socket = try createNetworkNamespace(path) { () throws(SwarmError) in
            try Sysctl.write(Self.sandboxSysctls, in: "net/ipv4")
            // The kernel refuses groups that the user namespace lacks.
            if !UserNamespace.isNested { try Sysctl.write(["ping_group_range": "0 2147483647"], in: "net/ipv4") }
            try Sysctl.write(["conf/default/disable_ipv6": "1"], in: "net/ipv6")
            for (name, value) in sysctls.sorted(by: { $0.key < $1.key }) {
                guard name.hasPrefix("net.") else {
                    throw SwarmError(.invalidArgument, "sysctl \(name) does not belong to a network namespace")
                }
                try Sysctl.write(name, value)
            }
            return try NetlinkSocket()
        }
        try socket.setUp(1, "bring up the loopback interface of container \(sandbox.id)")
        observed.sandboxes[sandbox.id] = ObservedSandbox()
    }

    /// As Docker: any user may bind low ports; no IPv6 on interfaces without an IPv6 subnet.
    private static let sandboxSysctls: KeyValuePairs<String, String> = [
        "conf/all/rp_filter": "0", "conf/default/rp_filter": "0", "ip_unprivileged_port_start": "0",
    ]

    func removeSandbox(_ id: String) {
        // The kernel clears a namespace away only some time later: until then nobody could have these addresses again.
        for index in observed.sandboxes[id]?.children.keys.sorted() ?? [] {
            try? detachChild(PortID(sandboxID: id, index: index))
        }
        let ports = portLinks.keys.filter { $0.sandboxID == id }
        removeNetworkNamespace(namespacePath(of: id))
        observed.sandboxes[id] = nil
        // The bridge ports die with the namespace, and that with its last process and socket: whoever owes some bytes
        // to a client that is gone keeps it for minutes. Nothing of it may be heard where others have its address.
        for port in ports {
            guard let link = portLinks.removeValue(forKey: port) else { continue }
            observed.networks[link.networkID]?.ports.remove(port)
            departing[link.networkID, default: []].insert(link.index)
            do throws(SwarmError) { try handles(link.networkID).netlink.closePort(link.index) } catch {
                logger.warning(
                    "failed to disconnect a removed container; it may still send traffic",
                    metadata: ["error": "\(error)"])
            }
        }
    }

    func attach(_ attachment: Attachment) throws(SwarmError) {
        let (port, interface) = (attachment.port, attachment.interface)
        let path = namespacePath(of: port.sandboxID)
        guard observed.sandboxes[port.sandboxID] != nil else {
            throw SwarmError(.notFound, "container \(port.sandboxID) has no network namespace")
        }
        if let parent = attachment.network.parent { return try attach(attachment, to: parent) }
        let sandbox = try handles(attachment.network.id).netlink
        let bridge = try sandbox.index(of: Names.bridge)
        let name = "p\(nextPort)"
        nextPort += 1
        let ethernet = "eth\(port.index)"
        try sandbox.createPair(
            name, mtu: attachment.network.mtu, master: bridge,
            peer: .init(name: ethernet, mtu: attachment.network.mtu, mac: interface.mac, namespace: path),
            // Older kernels list links by the lowest byte of their index.
            indexes: attachment.isListedLast ? (1 << 30 | Int32(nextPort & 0x3fff_ffff), 250) : (0, 0))
        do throws(SwarmError) {
            let outer = try sandbox.index(of: name)
            try sandbox.configureLink(outer, alias: port.description, isHairpin: true)
            let container = try openInNetworkNamespace(path) { () throws(SwarmError) in try NetlinkSocket() }
            let index = try container.index(of: ethernet)
            try container.setUp(index, "raise \(ethernet)")
            try container.setAddress(
                IPv4Subnet(interface.address, prefixLength: interface.prefixLength), index, isPresent: true)
            portLinks[port] = (attachment.network.id, outer, name)
        } catch {
            try? sandbox.deleteLink(name)
            throw error
        }
        observed.networks[attachment.network.id]?.ports.insert(port)
        observed.sandboxes[port.sandboxID]?.interfaces[port.index] = ObservedInterface(
            address: interface.address, prefixLength: interface.prefixLength, mac: interface.mac)
        observed.sandboxes[port.sandboxID]?.mtus[port.index] = attachment.network.mtu
    }

    func detach(_ networkID: String, _ port: PortID) throws(SwarmError) {
        if observed.sandboxes[port.sandboxID]?.children[port.index] == networkID { return try detachChild(port) }
        let socket = try handles(networkID).netlink
        if let link = try socket.links().first(where: { $0.alias == port.description }) {
            try socket.deleteLink(link.name)
        }
        if portLinks[port]?.networkID == networkID { portLinks[port] = nil }
        observed.networks[networkID]?.ports.remove(port)
        observed.networks[networkID]?.brokenPorts.remove(port)
        observed.sandboxes[port.sandboxID]?.interfaces[port.index] = nil
    }

    func setDefaultRoute(_ id: String, _ gateway: IPv4Address?) throws(SwarmError) {
        guard observed.sandboxes[id] != nil else {
            throw SwarmError(.notFound, "container \(id) has no network namespace")
        }
        let path = namespacePath(of: id)
        let socket = try openInNetworkNamespace(path) { () throws(SwarmError) in try NetlinkSocket() }
        for route in try socket.routes() where route.destination.prefixLength == 0 && route.table == 254 {
            if route.gateway != gateway { try socket.setRoute(route, isPresent: false) }
        }
        if let gateway { try socket.setRoute(.defaultRoute(gateway, 0), isPresent: true) }
        observed.sandboxes[id]?.defaultGateway = gateway
    }
}
