import CNetlink
import Glibc
import Overlay
package import SwarmCore

/// Containers that share a link of the host, and so are on its LAN by themselves (macvlan).
extension KernelNetwork {
    /// While it is made; only the kernel's own name says then what it will be.
    private var unfinished: String { configuration.namePrefix + "new" }
    /// The alias by which a VLAN's link is known for one that swarmd has made, and may remove.
    nonisolated var vlanMark: String { configuration.namePrefix + "vlan" }

    /// Sees that a link is there to be a network's parent. A VLAN's is made where it is missing, as Docker does; it
    /// goes with the last network that is on it.
    ///
    /// - Returns: its index.
    @discardableResult package func makeParent(_ name: String) throws(SwarmError) -> Int32 {
        let host = try startedHost().netlink
        let present = try host.links()
        if let link = present.first(where: { $0.name == name }) { return link.index }
        let vlan = try VLANLink(name)
        guard let carrier = present.first(where: { $0.name == vlan.carrier }) else {
            throw SwarmError(.invalidArgument, "-o parent interface was not found on the host: \(vlan.carrier)")
        }
        try host.createVLAN(name, vlan.number, on: carrier.index)
        do throws(SwarmError) {
            let index = try host.index(of: name)
            try host.configureLink(index, alias: vlanMark, isHairpin: nil)
            observed.vlans.insert(name)
            return index
        } catch {
            try? host.deleteLink(name)
            throw error
        }
    }

    func attach(_ attachment: Attachment, to parent: DesiredParent) throws(SwarmError) {
        let (port, interface) = (attachment.port, attachment.interface)
        let path = namespacePath(of: port.sandboxID)
        let (name, ethernet) = (unfinished, "eth\(port.index)")
        let host = try startedHost().netlink
        let link: Int32
        do throws(SwarmError) { link = try makeParent(parent.link) } catch {
            throw SwarmError(error.code, "network \(attachment.network.name): \(error.message)", cause: error.cause)
        }
        let container = try openInNetworkNamespace(path) { () throws(SwarmError) in try NetlinkSocket() }
        // What an interrupted attempt has left.
        try container.deleteLink(name)
        // Not as `eth0` at once: the kernel looks for that name in the host's namespace, too, where it may well be.
        try host.createChild(name, of: link, parent.mode, mac: interface.mac, namespace: path)
        do throws(SwarmError) {
            let index = try container.index(of: name)
            try container.rename(index, to: ethernet, alias: attachment.network.id)
            try container.setUp(index, "raise \(ethernet)")
            try container.setAddress(
                IPv4Subnet(interface.address, prefixLength: interface.prefixLength), index, isPresent: true)
        } catch {
            try? container.deleteLink(name)
            try? container.deleteLink(ethernet)
            throw error
        }
        observed.sandboxes[port.sandboxID]?.interfaces[port.index] = ObservedInterface(
            address: interface.address, prefixLength: interface.prefixLength, mac: interface.mac)
        observed.sandboxes[port.sandboxID]?.children[port.index] = attachment.network.id
    }

    func detachChild(_ port: PortID) throws(SwarmError) {
        let path = namespacePath(of: port.sandboxID)
        let container = try openInNetworkNamespace(path) { () throws(SwarmError) in try NetlinkSocket() }
        try container.deleteLink("eth\(port.index)")
        observed.sandboxes[port.sandboxID]?.interfaces[port.index] = nil
        observed.sandboxes[port.sandboxID]?.children[port.index] = nil
    }
}

extension NetlinkSocket {
    @unsafe static func isChild(_ link: OpaquePointer) -> Bool {
        unsafe rtnl_link_get_type(link).map { unsafe String(cString: $0) } == DesiredParent.driver
    }

    /// Makes a link in another namespace that shares a link of this socket's.
    func createChild(
        _ name: String, of parent: Int32, _ mode: DesiredParent.Mode, mac: MACAddress, namespace: String
    ) throws(SwarmError) {
        let descriptor = unsafe open(namespace, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw systemError("open network namespace \(namespace)") }
        defer { close(descriptor) }
        var payload = NetlinkPayload.link()
        payload.put(IFLA_IFNAME, name)
        payload.put(IFLA_LINK, UInt32(parent))
        payload.put(IFLA_ADDRESS, mac.bytes)
        payload.put(IFLA_NET_NS_FD, UInt32(descriptor))
        payload.nest(IFLA_LINKINFO) { info in
            info.put(IFLA_INFO_KIND, DesiredParent.driver)
            info.nest(IFLA_INFO_DATA) { $0.put(Int(IFLA_MACVLAN_MODE), mode.rawValue) }
        }
        try request(
            RTM_NEWLINK, flags: Int32(NLM_F_CREATE | NLM_F_EXCL), payload, "create a macvlan link on link \(parent)")
    }

    func createVLAN(_ name: String, _ number: UInt16, on carrier: Int32) throws(SwarmError) {
        // ip link add link eth0 name eth0.50 up type vlan id 50
        var payload = NetlinkPayload.link(flags: UInt32(IFF_UP), change: UInt32(IFF_UP))
        payload.put(IFLA_IFNAME, name)
        payload.put(IFLA_LINK, UInt32(carrier))
        payload.nest(IFLA_LINKINFO) { info in
            info.put(IFLA_INFO_KIND, "vlan")
            info.nest(IFLA_INFO_DATA) { $0.put(Int(IFLA_VLAN_ID), number) }
        }
        try request(RTM_NEWLINK, flags: Int32(NLM_F_CREATE | NLM_F_EXCL), payload, "create \(name), the link of a VLAN")
    }

    /// Only while it is down.
    func rename(_ index: Int32, to name: String, alias: String) throws(SwarmError) {
        var payload = NetlinkPayload.link(index: index)
        payload.put(IFLA_IFNAME, name)
        payload.put(IFLA_IFALIAS, Array(alias.utf8))
        try request(RTM_NEWLINK, payload, "name link \(index) \(name)")
    }
}
