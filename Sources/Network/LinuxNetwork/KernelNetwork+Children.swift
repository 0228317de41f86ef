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
        let link = NetlinkRequest.link().put(IFLA_IFNAME, name).put(IFLA_LINK, parent).put(IFLA_ADDRESS, mac.bytes)
            .put(namespace: namespace)
        try createLink(link, kind: DesiredParent.driver, "create a macvlan link on link \(parent)") {
            $0.put(IFLA_MACVLAN_MODE, mode.rawValue)
        }
    }

    func createVLAN(_ name: String, _ number: UInt16, on carrier: Int32) throws(SwarmError) {
        // ip link add link eth0 name eth0.50 up type vlan id 50
        let link = NetlinkRequest.link(isUp: true).put(IFLA_IFNAME, name).put(IFLA_LINK, carrier)
        try createLink(link, kind: "vlan", "create \(name), the link of a VLAN") { $0.put(IFLA_VLAN_ID, number) }
    }

    /// Only while it is down.
    func rename(_ index: Int32, to name: String, alias: String) throws(SwarmError) {
        let link = NetlinkRequest.link(index).put(IFLA_IFNAME, name).put(IFLA_IFALIAS, Array(alias.utf8))
        try request(RTM_NEWLINK, link, "name link \(index) \(name)")
    }
}
