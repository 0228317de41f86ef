import Overlay
import SwarmCore

/// Configures IPv6 inside the namespace of a network or a container, and recognizes it again.
///
/// Links there start with IPv6 disabled, and get it one by one.
enum IPv6Namespace {
    /// Runs in the link's namespace. Addresses are usable at once, and only swarmd configures routes.
    static func enable(link name: String) throws(SwarmError) {
        try Sysctl.write(
            ["accept_dad": "0", "accept_ra": "0", "accept_redirects": "0", "ndisc_notify": "1", "disable_ipv6": "0"],
            in: "net/ipv6/conf/\(name)")
    }

    // MARK: - Networks

    static func disableInNewNetwork() throws(SwarmError) {
        try Sysctl.write(["all/disable_ipv6": "1", "default/disable_ipv6": "1"], in: "net/ipv6/conf")
        try Sysctl.writePath("net/bridge/bridge-nf-call-ip6tables", "0", isRequired: false)
    }

    /// Runs in the namespace of a dual-stack network. The VXLAN device holds neighbours, and needs no address.
    static func writeNetworkSysctls() throws(SwarmError) {
        for name in ["net/ipv6/conf/all/forwarding", "net/bridge/bridge-nf-call-ip6tables"] where Sysctl.read(name) != 1
        {
            try Sysctl.writePath(name, "1")
        }
        try Sysctl.writePath("net/ipv6/conf/\(Names.tunnel)/addr_gen_mode", "1", isRequired: false)
        for name in [Names.bridge, Names.tunnel, Names.uplink] { try enable(link: name) }
    }

    static func set(
        _ wanted: IPv6Network, from found: IPv6Network, socket: NetlinkSocket, path: String
    ) throws(SwarmError) {
        let netlink: NetlinkIPv6 = NetlinkIPv6(socket)
        let added: Set<IPv6Subnet> = wanted.addresses.subtracting(found.addresses)
        // The bridge or the VXLAN device may be new.
        if added.contains(where: { $0.prefixLength < 128 }) || found.neighbours.isEmpty && !wanted.neighbours.isEmpty {
            try openInNetworkNamespace(path) { () throws(SwarmError) in try writeNetworkSysctls() }
        }
        let bridge: Int32 = try socket.index(of: Names.bridge)
        for address in found.addresses.subtracting(wanted.addresses) {
            try netlink.setAddress(address, bridge, isPresent: false)
        }
        for address in added { try netlink.setAddress(address, bridge, isPresent: true) }
        guard wanted.neighbours != found.neighbours else { return }
        let tunnel: Int32 = try socket.index(of: Names.tunnel)
        for address in Set(wanted.neighbours.keys).union(found.neighbours.keys)
        where wanted.neighbours[address] != found.neighbours[address] {
            try netlink.setNeighbour(address, tunnel, to: wanted.neighbours[address])
        }
    }

    /// Nil for a network without IPv6.
    static func observeNetwork(socket: NetlinkSocket, path: String) throws(SwarmError) -> IPv6Network? {
        let netlink: NetlinkIPv6 = NetlinkIPv6(socket)
        let addresses: [NetlinkIPv6.Address] = try netlink.addresses().filter(\.isOurs)
        guard !addresses.isEmpty else { return nil }
        try openInNetworkNamespace(path) { () throws(SwarmError) in try writeNetworkSysctls() }
        var network: IPv6Network = IPv6Network()
        let (bridge, tunnel) = (try? socket.index(of: Names.bridge), try? socket.index(of: Names.tunnel))
        network.addresses = Set(addresses.filter { $0.index == bridge }.map(\.subnet))
        if let tunnel { network.neighbours = try netlink.neighbours()[tunnel] ?? [:] }
        return network
    }

    // MARK: - Containers

    static func set(_ wanted: IPv6Sandbox, from found: IPv6Sandbox, path: String) throws(SwarmError) {
        let socket: NetlinkSocket = try openInNetworkNamespace(path) { () throws(SwarmError) in
            for index in wanted.addresses.keys { try enable(link: "eth\(index)") }
            return try NetlinkSocket()
        }
        let netlink: NetlinkIPv6 = NetlinkIPv6(socket)
        func setRoute(_ route: IPv6Sandbox.DefaultRoute, isPresent: Bool) throws(SwarmError) {
            let link: Int32 = try socket.index(of: "eth\(route.index)")
            try netlink.setRoute(
                .init(destination: NetlinkIPv6.anywhere, index: link, gateway: route.gateway), isPresent: isPresent)
        }
        if let route = found.route, route != wanted.route { try setRoute(route, isPresent: false) }
        for (index, address) in found.addresses where wanted.addresses[index] != address {
            try netlink.setAddress(address, try socket.index(of: "eth\(index)"), isPresent: false)
        }
        for (index, address) in wanted.addresses {
            try netlink.setAddress(address, try socket.index(of: "eth\(index)"), isPresent: true)
        }
        if let route = wanted.route { try setRoute(route, isPresent: true) }
    }

    /// Addresses and routes that the container's own programs have added are left out. Nil if nothing remains.
    static func observeSandbox(path: String) throws(SwarmError) -> IPv6Sandbox? {
        let (socket, isDisabled): (NetlinkSocket, Bool) = try openInNetworkNamespace(path) { () throws(SwarmError) in
            (try NetlinkSocket(), Sysctl.read("net/ipv6/conf/all/disable_ipv6") == 1)
        }
        var sandbox: IPv6Sandbox = IPv6Sandbox()
        let netlink: NetlinkIPv6 = NetlinkIPv6(socket)
        let addresses: [NetlinkIPv6.Address] = try netlink.addresses().filter(\.isOurs)
        guard !addresses.isEmpty else {
            sandbox.hasDisabledIPv6 = true
            return isDisabled ? sandbox : nil
        }
        let routes: [NetlinkIPv6.Route] = try netlink.routes().filter {
            $0.isStatic && $0.destination.prefixLength == 0
        }
        for link in try socket.links() {
            guard link.name.hasPrefix("eth"), let index = Int(link.name.dropFirst(3)), !link.isChild else { continue }
            // The kernel lists the newest address first.
            sandbox.addresses[index] = addresses.last { $0.index == link.index }?.subnet
            if let gateway = routes.first(where: { $0.index == link.index })?.gateway {
                sandbox.route = .init(gateway: gateway, index: index)
            }
        }
        return sandbox
    }
}
