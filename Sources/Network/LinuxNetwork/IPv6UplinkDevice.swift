import LoadBalancer
import Overlay
import SwarmCore

/// Configures IPv6 and the translator on one uplink, and recognizes them again.
///
/// Neighbour entries are permanent, so nothing waits for neighbour discovery or depends on the host's firewall
/// passing it.
struct IPv6UplinkDevice {
    /// The host's IPv6 state, read once for all uplinks.
    struct HostState {
        var addresses: [NetlinkIPv6.Address]
        var routes: [NetlinkIPv6.Route]
        var neighbours: [Int32: [IPv6Address: MACAddress]]
    }

    private let uplink: Uplink
    private let host: NetlinkIPv6
    private let inner: NetlinkIPv6
    private let outerEnd: NetlinkSocket.Link
    private let innerEnd: NetlinkSocket.Link

    init(_ uplink: Uplink, outerEnd: NetlinkSocket.Link?, host: NetlinkSocket, inner: NetlinkSocket) throws(SwarmError)
    {
        guard let outerEnd, let innerEnd = try inner.links().first(where: { $0.name == Names.uplink }) else {
            throw SwarmError(.notFound, "cannot configure IPv6 on uplink \(uplink.number): the link is gone")
        }
        (self.uplink, self.outerEnd, self.innerEnd) = (uplink, outerEnd, innerEnd)
        (self.host, self.inner) = (NetlinkIPv6(host), NetlinkIPv6(inner))
    }

    private var hostSubnet: IPv6Subnet { IPv6Subnet(uplink.hostAddress6, prefixLength: 127) }
    private var innerSubnet: IPv6Subnet { IPv6Subnet(uplink.networkAddress6, prefixLength: 127) }
    private var filters: TranslatorFilters { TranslatorFilters(socket: host.socket, index: outerEnd.index) }

    private var defaultRoute: NetlinkIPv6.Route {
        .init(destination: NetlinkIPv6.anywhere, index: innerEnd.index, gateway: uplink.hostAddress6)
    }

    /// The kernel looks up a loopback destination only among the routes of the link that the packet came in by.
    private var loopbackRoute: NetlinkIPv6.Route {
        .init(destination: NetlinkIPv6.loopback, index: outerEnd.index, isLocal: true)
    }

    private var translatorRoute: NetlinkIPv6.Route {
        let address: IPv6Address = IPv6Translator.address(for: uplink.networkAddress)
        return .init(destination: IPv6Subnet(address, prefixLength: 128), index: outerEnd.index)
    }

    /// IPv6 must be enabled on the ends that get any of it.
    func set(_ wanted: IPv6Uplink, from found: IPv6Uplink) throws(SwarmError) {
        let isConnected: Bool = wanted.isConnected == true
        func setRoute(to subnet: IPv6Subnet, isPresent: Bool) throws(SwarmError) {
            try host.setRoute(
                .init(destination: subnet, index: outerEnd.index, gateway: uplink.networkAddress6), isPresent: isPresent
            )
        }
        for subnet in found.routes.subtracting(wanted.routes) { try setRoute(to: subnet, isPresent: false) }
        if wanted.isConnected != found.isConnected {
            try host.setAddress(hostSubnet, outerEnd.index, isPresent: isConnected)
            try inner.setAddress(innerSubnet, innerEnd.index, isPresent: isConnected)
            try host.setNeighbour(uplink.networkAddress6, outerEnd.index, to: isConnected ? innerEnd.mac : nil)
            try inner.setNeighbour(uplink.hostAddress6, innerEnd.index, to: isConnected ? outerEnd.mac : nil)
            try inner.setRoute(defaultRoute, isPresent: isConnected)
        }
        for subnet in wanted.routes { try setRoute(to: subnet, isPresent: true) }
        try host.setRoute(loopbackRoute, isPresent: wanted.hasLoopbackRoute)
    }

    /// The network's namespace sees only IPv4.
    func installTranslator() throws(SwarmError) {
        try filters.install()
        try host.setNeighbour(translatorRoute.destination.address, outerEnd.index, to: innerEnd.mac)
        try host.setRoute(translatorRoute, isPresent: true)
    }

    func hasTranslator(_ state: HostState) throws(SwarmError) -> Bool {
        guard state.routes.contains(translatorRoute),
            state.neighbours[outerEnd.index]?[translatorRoute.destination.address] == innerEnd.mac
        else { return false }
        return try filters.areInstalled()
    }

    func observe(_ state: HostState) throws(SwarmError) -> IPv6Uplink {
        var found: IPv6Uplink = IPv6Uplink()
        found.hasLoopbackRoute = state.routes.contains(loopbackRoute)
        found.routes = Set(
            state.routes.filter { $0.index == outerEnd.index && $0.gateway == uplink.networkAddress6 }.map(
                \.destination))
        let parts: [Bool] = [
            state.addresses.contains { $0.index == outerEnd.index && $0.subnet == hostSubnet },
            state.neighbours[outerEnd.index]?[uplink.networkAddress6] == innerEnd.mac,
            try inner.addresses().contains { $0.index == innerEnd.index && $0.subnet == innerSubnet },
            try inner.neighbours()[innerEnd.index]?[uplink.hostAddress6] == outerEnd.mac,
            try inner.routes().contains(defaultRoute),
        ]
        found.isConnected = Set(parts).count == 1 ? parts[0] : nil
        return found
    }
}
