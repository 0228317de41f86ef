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
        let descriptor = unsafe open(namespace, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw systemError("open network namespace \(namespace)") }
        defer { close(descriptor) }
        var payload = NetlinkPayload.link()
        payload.put(IFLA_IFNAME, name)
        payload.put(IFLA_MTU, UInt32(mtu))
        payload.put(IFLA_NET_NS_FD, UInt32(descriptor))
        payload.nest(IFLA_LINKINFO) { info in
            info.put(IFLA_INFO_KIND, "vxlan")
            info.nest(IFLA_INFO_DATA) { data in
                data.put(Int(IFLA_VXLAN_ID), vni)
                if let address = tunnel.address { data.put(Int(IFLA_VXLAN_LOCAL), address) }
                data.put(Int(IFLA_VXLAN_PORT), tunnel.port.bigEndian)
                // Nothing is learned from frames, and ARP is answered from the neighbour table.
                data.put(Int(IFLA_VXLAN_LEARNING), UInt8(0))
                data.put(Int(IFLA_VXLAN_PROXY), UInt8(1))
                data.put(Int(IFLA_VXLAN_UDP_CSUM), UInt8(0))
            }
        }
        try request(
            RTM_NEWLINK, flags: Int32(NLM_F_CREATE | NLM_F_EXCL), payload,
            "create a VXLAN device with identifier \(vni) on UDP port \(tunnel.port)")
    }

    func setMTU(_ index: Int32, _ mtu: Int) throws(SwarmError) {
        var payload = NetlinkPayload.link(index: index)
        payload.put(IFLA_MTU, UInt32(mtu))
        try request(RTM_NEWLINK, payload, "set the packet size of link \(index) to \(mtu)")
    }

    // MARK: - Entries

    /// - Parameter index: the VXLAN device, a port of the bridge. Removing what is gone succeeds.
    func change(_ entry: ForwardingChange, _ index: Int32) throws(SwarmError) {
        let bridge = UInt8(AF_BRIDGE)
        let inet = UInt8(AF_INET)
        switch entry {
        case .setTunnel(let mac, let node), .setPublicTunnel(let mac, let node):
            // bridge fdb replace MAC dev vx0 dst NODE self permanent
            var payload = NetlinkPayload.neighbour(bridge, index, NUD_PERMANENT | NUD_NOARP, NTF_SELF)
            payload.put(Int(NDA_LLADDR), mac.bytes)
            payload.put(Int(NDA_DST), node)
            try setEntry(payload, "add a VXLAN forwarding entry for \(mac) to \(node)")
        case .setBridged(let mac), .setPublicBridged(let mac):
            // bridge fdb replace MAC dev vx0 master static
            var payload = NetlinkPayload.neighbour(bridge, index, NUD_NOARP, NTF_MASTER)
            payload.put(Int(NDA_LLADDR), mac.bytes)
            try setEntry(payload, "add a bridge forwarding entry for \(mac)")
        case .setNeighbour(let address, let mac):
            // ip neigh replace ADDRESS lladdr MAC dev vx0 nud permanent
            var payload = NetlinkPayload.neighbour(inet, index, NUD_PERMANENT, 0)
            payload.put(Int(NDA_DST), address)
            payload.put(Int(NDA_LLADDR), mac.bytes)
            try setEntry(payload, "add neighbour \(address)")
        case .removeNeighbour(let address):
            var payload = NetlinkPayload.neighbour(inet, index, 0, 0)
            payload.put(Int(NDA_DST), address)
            try removeEntry(payload, "remove neighbour \(address)")
        case .removeBridged(let mac), .removePublicBridged(let mac):
            var payload = NetlinkPayload.neighbour(bridge, index, 0, NTF_MASTER)
            payload.put(Int(NDA_LLADDR), mac.bytes)
            try removeEntry(payload, "remove the bridge forwarding entry for \(mac)")
        case .removeTunnel(let mac), .removePublicTunnel(let mac):
            var payload = NetlinkPayload.neighbour(bridge, index, 0, NTF_SELF)
            payload.put(Int(NDA_LLADDR), mac.bytes)
            try removeEntry(payload, "remove the VXLAN forwarding entry for \(mac)")
        }
    }

    private func setEntry(_ payload: NetlinkPayload, _ action: @autoclosure () -> String) throws(SwarmError) {
        try request(RTM_NEWNEIGH, flags: Int32(NLM_F_CREATE | NLM_F_REPLACE), payload, action())
    }

    private func removeEntry(_ payload: NetlinkPayload, _ action: @autoclosure () -> String) throws(SwarmError) {
        try request(RTM_DELNEIGH, payload, action(), ignoring: [NLE_OBJ_NOTFOUND, NLE_NODEV])
    }

    /// All entries that point to the VXLAN device `index` or are held by it.
    func forwarding(_ index: Int32) throws(SwarmError) -> ForwardingTable {
        var table = ForwardingTable()
        for entry in try neighbours(AF_BRIDGE) where entry.index == index {
            guard let mac = entry.mac else { continue }
            if Int32(entry.flags) & NTF_SELF != 0 {
                if let node = entry.destination { table.tunnels[mac] = node }
            } else if Int32(entry.state) & NUD_NOARP != 0 {
                // What the bridge has learned by itself, or holds as its own, is none of ours.
                table.bridged.insert(mac)
            }
        }
        for entry in try neighbours(AF_INET) where entry.index == index && Int32(entry.state) & NUD_PERMANENT != 0 {
            if let address = entry.destination, let mac = entry.mac { table.neighbours[address] = mac }
        }
        return table
    }

    /// `struct ndmsg` and the attributes that we use.
    struct Neighbour: Sendable {
        var index: Int32
        var state: UInt16
        var flags: UInt8
        var destination: IPv4Address?
        var mac: MACAddress?
    }

    /// Not by libnl's cache, which takes entries of a bridge and of its ports for the same object.
    private func neighbours(_ family: Int32) throws(SwarmError) -> [Neighbour] {
        // For a bridge the kernel expects a link's header.
        let isBridge = family == AF_BRIDGE
        let payload: NetlinkPayload = isBridge ? .link(family: UInt8(family)) : .neighbour(UInt8(family), 0, 0, 0)
        return try dump(RTM_GETNEIGH, payload, "list forwarding entries").compactMap(Neighbour.init)
    }
}

extension NetlinkSocket.Neighbour {
    private static let headerLength = 12

    fileprivate init?(_ message: [UInt8]) {
        guard message.count >= Self.headerLength else { return nil }
        index = message[4..<8].reversed().reduce(0) { $0 << 8 | Int32($1) }
        (state, flags) = (UInt16(message[9]) << 8 | UInt16(message[8]), message[10])
        for attribute in NetlinkAttribute.list(message.dropFirst(Self.headerLength)) {
            if attribute.type == Int(NDA_DST) { destination = NetlinkSocket.ipv4(Array(attribute.value)) }
            if attribute.type == Int(NDA_LLADDR) { mac = MACAddress(attribute.value) }
        }
    }
}
