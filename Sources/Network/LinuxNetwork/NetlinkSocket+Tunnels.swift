import CNetlink
import Glibc
import Overlay
import SwarmCore

/// VXLAN devices and what they and their bridge know of other nodes.
extension NetlinkSocket {
    /// What a VXLAN device was made with.
    struct Tunnel: Sendable {
        var vni: UInt32
        var port: UInt16
        var address: IPv4Address?
    }

    @unsafe static func tunnel(_ link: OpaquePointer) -> Tunnel? {
        guard unsafe rtnl_link_is_vxlan(link) != 0 else { return nil }
        var (vni, port): (UInt32, UInt32) = (0, 0)
        guard unsafe rtnl_link_vxlan_get_id(link, &vni) == 0, unsafe rtnl_link_vxlan_get_port(link, &port) == 0 else {
            return nil
        }
        var local: OpaquePointer?
        let status = unsafe rtnl_link_vxlan_get_local(link, &local)
        defer { if let local = unsafe local { unsafe nl_addr_put(local) } }
        let address = unsafe status == 0 ? bytes(local).flatMap(ipv4) : nil
        return Tunnel(vni: vni, port: UInt16(truncatingIfNeeded: port), address: address)
    }

    /// Makes a VXLAN device in another namespace; its datagrams leave by the namespace of this socket (its underlay).
    /// - Throws: `.conflict` when this namespace has a device of the same identifier and port.
    func createTunnel(
        _ name: String, vni: UInt32, _ tunnel: ObservedTunnel, mtu: Int, namespace: String
    ) throws(SwarmError) {
        let link = NetlinkRequest.link().put(IFLA_IFNAME, name).put(IFLA_MTU, UInt32(mtu)).put(namespace: namespace)
        try createLink(link, kind: "vxlan", "create a VXLAN device with identifier \(vni) on UDP port \(tunnel.port)") {
            $0.put(IFLA_VXLAN_ID, vni).put(IFLA_VXLAN_LOCAL, tunnel.address?.bytes)
                .put(IFLA_VXLAN_PORT, tunnel.port.bigEndian)
            // Nothing is learned from frames, and ARP is answered from the neighbour table.
            $0.put(IFLA_VXLAN_LEARNING, UInt8(0)).put(IFLA_VXLAN_PROXY, UInt8(1)).put(IFLA_VXLAN_UDP_CSUM, UInt8(0))
        }
    }

    func setMTU(_ index: Int32, _ mtu: Int) throws(SwarmError) {
        let link = NetlinkRequest.link(index).put(IFLA_MTU, UInt32(mtu))
        try request(RTM_NEWLINK, link, "set the packet size of link \(index) to \(mtu)")
    }

    // MARK: - Entries

    /// - Parameter index: the VXLAN device, a port of the bridge. Removing what is gone succeeds.
    func change(_ entry: ForwardingChange, _ index: Int32) throws(SwarmError) {
        func forwarding(_ mac: MACAddress, state: Int32 = 0, _ flags: Int32) -> NetlinkRequest {
            .neighbour(AF_BRIDGE, index, state: state, flags: flags).put(NDA_LLADDR, mac.bytes)
        }
        switch entry {
        case .setTunnel(let mac, let node), .setPublicTunnel(let mac, let node):
            // bridge fdb replace MAC dev vx0 dst NODE self permanent
            let payload = forwarding(mac, state: NUD_PERMANENT | NUD_NOARP, NTF_SELF).put(NDA_DST, node.bytes)
            try setEntry(payload, "add a VXLAN forwarding entry for \(mac) to \(node)")
        case .setBridged(let mac), .setPublicBridged(let mac):
            // bridge fdb replace MAC dev vx0 master static
            try setEntry(forwarding(mac, state: NUD_NOARP, NTF_MASTER), "add a bridge forwarding entry for \(mac)")
        case .setNeighbour(let address, let mac): try setNeighbour(AF_INET, address, address.bytes, index, to: mac)
        case .removeNeighbour(let address): try setNeighbour(AF_INET, address, address.bytes, index, to: nil)
        case .removeBridged(let mac), .removePublicBridged(let mac):
            try removeEntry(forwarding(mac, NTF_MASTER), "remove the bridge forwarding entry for \(mac)")
        case .removeTunnel(let mac), .removePublicTunnel(let mac):
            try removeEntry(forwarding(mac, NTF_SELF), "remove the VXLAN forwarding entry for \(mac)")
        }
    }

    /// `ip neigh replace ADDRESS lladdr MAC dev LINK nud permanent`. Nil removes the entry.
    func setNeighbour(
        _ family: Int32, _ address: some CustomStringConvertible, _ bytes: [UInt8], _ index: Int32, to mac: MACAddress?
    ) throws(SwarmError) {
        let payload = NetlinkRequest.neighbour(family, index, state: mac == nil ? 0 : NUD_PERMANENT).put(NDA_DST, bytes)
        guard let mac else { return try removeEntry(payload, "remove neighbour \(address)") }
        try setEntry(payload.put(NDA_LLADDR, mac.bytes), "add neighbour \(address)")
    }

    private func setEntry(_ payload: NetlinkRequest, _ action: @autoclosure () -> String) throws(SwarmError) {
        try request(RTM_NEWNEIGH, flags: Int32(NLM_F_CREATE | NLM_F_REPLACE), payload, action())
    }

    private func removeEntry(_ payload: NetlinkRequest, _ action: @autoclosure () -> String) throws(SwarmError) {
        try request(RTM_DELNEIGH, payload, action(), ignoring: [NLE_OBJ_NOTFOUND, NLE_NODEV])
    }

    /// All entries that point to the VXLAN device `index` or are held by it.
    func forwarding(_ index: Int32) throws(SwarmError) -> ForwardingTable {
        var table = ForwardingTable()
        for (header, destination, mac) in try neighbours(AF_BRIDGE) where header.ndm_ifindex == index {
            if Int32(header.ndm_flags) & NTF_SELF != 0 {
                if let node = Self.ipv4(destination) { table.tunnels[mac] = node }
            } else if Int32(header.ndm_state) & NUD_NOARP != 0 {
                // What the bridge has learned by itself, or holds as its own, is none of ours.
                table.bridged.insert(mac)
            }
        }
        for (header, destination, mac) in try neighbours(AF_INET) where header.ndm_ifindex == index {
            if header.isPermanent, let address = Self.ipv4(destination) { table.neighbours[address] = mac }
        }
        return table
    }

    /// Not by libnl's cache, which takes entries of a bridge and of its ports for the same object.
    func neighbours(_ family: Int32) throws(SwarmError) -> [(ndmsg, destination: NetlinkBytes, MACAddress)] {
        // For a bridge the kernel expects a link's header.
        let payload: NetlinkRequest = family == AF_BRIDGE ? .link(family: family) : .neighbour(family)
        return try dump(RTM_GETNEIGH, payload, "list neighbours and forwarding entries") { message in
            let attributes = message.attributes(after: ndmsg.self)
            guard let header = message.load(ndmsg.self),
                let mac = attributes.attribute(NDA_LLADDR).flatMap({ MACAddress($0) })
            else { return nil }
            return (header, attributes.attribute(NDA_DST) ?? [], mac)
        }
    }
}

extension ndmsg {
    var isPermanent: Bool { Int32(ndm_state) & NUD_PERMANENT != 0 }
}
