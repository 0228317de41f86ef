import CNetlink
import Glibc
import HostSystem
import LoadBalancer
import Overlay
package import SwarmCore

/// The network namespace in which the VXLAN devices of encrypted networks send and receive.
///
/// Its only links are WireGuard devices, whose own UDP sockets are on the host. Without a device, a key or a route, a
/// packet has nowhere to go, and no packet from outside reaches the VXLAN port. Its calls block.
package final class EncryptedUnderlay {
    /// The networks' own MTUs limit the packets, so the devices need not follow the host's links.
    private static let deviceMTU = 65_000

    let netlink: NetlinkSocket
    let generic: NetlinkSocket
    private let path: String

    /// `runDirectory` is that of ``KernelNetwork``.
    package static func path(in runDirectory: String) -> String { runDirectory + "/encrypted" }

    /// Adopts the namespace, or creates it.
    package init(path: String) throws(SwarmError) {
        let open: @Sendable () throws(SwarmError) -> (NetlinkSocket, NetlinkSocket) = { () throws(SwarmError) in
            // During a rotation, a peer's packets arrive on another device than the one that the route uses.
            try Sysctl.write(
                ["ip_forward": "0", "conf/all/rp_filter": "0", "conf/default/rp_filter": "0"], in: "net/ipv4")
            try Sysctl.write(["conf/default/disable_ipv6": "1"], in: "net/ipv6")
            return (try NetlinkSocket(), try NetlinkSocket(NETLINK_GENERIC))
        }
        self.path = path
        if isNetworkNamespace(path) {
            (netlink, generic) = try openInNetworkNamespace(path, open)
        } else {
            (netlink, generic) = try createNetworkNamespace(path, open)
        }
        try netlink.setUp(1, "bring up the loopback link of \(path)")
    }

    /// False if another program has unmounted the namespace.
    package var isMounted: Bool { isNetworkNamespace(path) }

    package static func remove(path: String) { removeNetworkNamespace(path) }

    /// Whether a WireGuard device could listen on this UDP port of the host.
    package static func isPortFree(_ port: UInt16) -> Bool {
        do throws(SwarmError) {
            _ = try PortReservation(PublishedPort.Key(transport: .udp, port: port))
            return true
        } catch { return error.code != .conflict }
    }

    /// Whether the kernel has WireGuard, or could load it.
    package static var hasKernelSupport: Bool {
        unsafe access("/sys/module/wireguard", F_OK) == 0
            || (try? HostCommand.run("modprobe", ["--dry-run", "--quiet", "wireguard"])) != nil
    }

    /// The path of `wireguard-go`, if it is installed.
    package static var userspaceProgram: String? { Program.find("wireguard-go") }

    // MARK: Devices

    package func hasDevice(_ name: String) -> Bool { (try? netlink.index(of: name)) != nil }

    /// The kernel keeps the device's socket in the namespace from which it was created.
    package func createKernelDevice(_ name: String) throws(SwarmError) {
        let link = NetlinkRequest.link().put(IFLA_IFNAME, name).put(namespace: path)
        try NetlinkSocket().createLink(link, kind: "wireguard", "create a WireGuard device")
    }

    /// Takes over a TUN device that `wireguard-go` created on the host.
    package func moveIn(_ name: String) throws(SwarmError) {
        let host = try NetlinkSocket()
        try host.request(RTM_NEWLINK, .link(host.index(of: name)).put(namespace: path), "move \(name) into \(path)")
    }

    package func removeDevice(_ name: String) throws(SwarmError) { try netlink.deleteLink(name) }

    /// Brings the device up, with this address and no other.
    package func configure(_ name: String, address: IPv4Address) throws(SwarmError) {
        guard let link = try netlink.links().first(where: { $0.name == name }) else {
            throw SwarmError(.notFound, "the WireGuard device \(name) is missing")
        }
        if link.mtu != Self.deviceMTU { try netlink.setMTU(link.index, Self.deviceMTU) }
        if !link.isUp { try netlink.setUp(link.index, "bring up the WireGuard device \(name)") }
        let wanted = IPv4Subnet(address, prefixLength: 32)
        let present = try netlink.addresses().filter { $0.index == link.index }.map(\.subnet)
        if !present.contains(wanted) { try netlink.setAddress(wanted, link.index, isPresent: true) }
        for stale in present where stale != wanted { try netlink.setAddress(stale, link.index, isPresent: false) }
    }

    /// Makes these the only routes: the name of the device for each address. A route is replaced in one step, and one
    /// that fails does not hold up the others.
    package func setRoutes(_ devices: [IPv4Address: String]) throws(SwarmError) {
        let indexes = Dictionary(try netlink.links().map { ($0.name, $0.index) }) { first, _ in first }
        var missing = devices.compactMapValues { indexes[$0] }
        var changes: [(route: NetlinkSocket.Route, isPresent: Bool)] = []
        for route in try netlink.routes() where route.table == 254 {
            let address = route.destination.address
            if route.destination.prefixLength != 32 || devices[address] == nil {
                changes.append((route, false))
            } else if missing[address] == route.index {
                missing[address] = nil
            }
        }
        for (address, index) in missing {
            let route = NetlinkSocket.Route(
                destination: IPv4Subnet(address, prefixLength: 32), table: 254, type: RouteType.unicast, gateway: nil,
                index: index)
            changes.append((route, true))
        }
        var failure: SwarmError?
        for change in changes {
            do throws(SwarmError) { try netlink.setRoute(change.route, isPresent: change.isPresent) } catch {
                failure = failure ?? error
            }
        }
        if let failure { throw failure }
    }
}
