import LoadBalancer
import Overlay
import SwarmCore

/// Creates the veth pair between a network's namespace and the host, and recognizes it again.
struct UplinkDevice {
    let host: NetlinkSocket
    /// A pinned namespace; nil is the daemon's own.
    let hostNamespace: String?
    let prefix: String

    /// The host's end always gets a chosen `mac`, because udev would replace a random one a moment later.
    func create(
        _ uplink: Uplink, for network: DesiredNetwork, mac: MACAddress, inner: NetlinkSocket, namespace: String
    ) throws(SwarmError) {
        let name: String = uplink.name(prefix: prefix)
        // An interrupted attempt may have left a pair that is not marked as the network's.
        try inner.deleteLink(Names.uplink)
        try host.createPair(
            name, mtu: network.mtu, mac: mac, peer: .init(name: Names.uplink, mtu: network.mtu, namespace: namespace))
        do throws(SwarmError) {
            let outerIndex: Int32 = try host.index(of: name)
            try host.configureLink(outerIndex, alias: network.id, isHairpin: nil)
            try host.setAddress(uplink.subnet, outerIndex, isPresent: true)
            try restoreSettings(of: [name])
            let innerIndex: Int32 = try inner.index(of: Names.uplink)
            try inner.setUp(innerIndex, "bring up the uplink of network \(network.name)")
            try inner.setAddress(IPv4Subnet(uplink.networkAddress, prefixLength: 31), innerIndex, isPresent: true)
            try inner.setRoute(.defaultRoute(uplink.hostAddress, innerIndex), isPresent: true)
        } catch {
            try? host.deleteLink(name)
            throw error
        }
    }

    /// Switches on what an uplink needs on the host: forwarding, and loopback addresses for the host's own clients.
    /// - Returns: the settings that were off.
    @discardableResult func restoreSettings(of names: [String]) throws(SwarmError) -> [String] {
        guard !names.isEmpty else { return [] }
        return try openInNetworkNamespace(hostNamespace) { () throws(SwarmError) in
            let all: [String] = names.flatMap {
                ["net/ipv4/conf/\($0)/forwarding", "net/ipv4/conf/\($0)/route_localnet"]
            }
            let off: [String] = all.filter { Sysctl.read($0) == 0 }
            for setting in off { try Sysctl.writePath(setting, "1", isRequired: false) }
            return off
        }
    }

    /// Adds or removes a route of the host through the uplink.
    /// An existing route to the same destination is an error.
    func setRoute(_ destination: IPv4Subnet, through uplink: Uplink, isPresent: Bool) throws(SwarmError) {
        let route = NetlinkSocket.Route(
            destination: destination, table: 254, type: RouteType.unicast, gateway: uplink.networkAddress,
            index: try host.index(of: uplink.name(prefix: prefix)))
        try host.setRoute(route, isPresent: isPresent, replaces: false)
    }

    /// `innerAddress` is the address of the network's end, if that end is up and carries the default route.
    func observe(
        _ link: NetlinkSocket.Link, addresses: [NetlinkSocket.Address], routes: [NetlinkSocket.Route],
        innerAddress: IPv4Address?
    ) -> ObservedUplink {
        let suffix: Substring = link.name.dropFirst(prefix.count)
        let uplink: Uplink? = suffix.hasPrefix("u") ? UInt16(suffix.dropFirst()).map { Uplink(number: Int($0)) } : nil
        let hasAddress: Bool = addresses.contains { $0.index == link.index && $0.subnet == uplink?.subnet }
        let own: [IPv4Subnet] = routes.filter { $0.index == link.index && $0.table == 254 }.map(\.destination)
        return ObservedUplink(
            name: link.name, uplink: uplink, mac: link.mac,
            isWorking: link.isUp && hasAddress && innerAddress == uplink?.networkAddress,
            routes: Set(own.filter { $0 != uplink?.subnet }))
    }
}
