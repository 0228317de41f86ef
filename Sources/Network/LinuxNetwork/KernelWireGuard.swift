import CNetlink
import Glibc
package import Overlay
import Reports
package import SwarmCore

/// Reads and changes one of the kernel's WireGuard devices through generic netlink.
package struct KernelWireGuard {
    /// libnl sends at most one page.
    private static let peersPerMessage = 24

    private let socket: NetlinkSocket
    private let family: Int
    private let name: String

    package init(_ name: String, in underlay: EncryptedUnderlay) throws(SwarmError) {
        let all = Self.header(UInt8(CTRL_CMD_GETFAMILY))
        let ids: [UInt16] = try underlay.generic.dump(Int(GENL_ID_CTRL), all, "list the netlink families") { message in
            let family = message.attributes(after: genlmsghdr.self)
            guard family.attribute(CTRL_ATTR_FAMILY_NAME)?.cString == WG_GENL_NAME else { return nil }
            return family.attribute(CTRL_ATTR_FAMILY_ID)?.load()
        }
        guard let id = ids.first else { throw SwarmError(.unimplemented, "the kernel has no WireGuard") }
        (socket, family, self.name) = (underlay.generic, Int(id), name)
    }

    package func read() throws(SwarmError) -> ObservedDevice {
        var device = ObservedDevice()
        let parts = try socket.dump(family, request(WG_CMD_GET_DEVICE), "read the WireGuard device \(name)") {
            $0.attributes(after: genlmsghdr.self)
        }
        for part in parts {
            if let key = part.attribute(WGDEVICE_A_PRIVATE_KEY.rawValue) {
                device.privateKey = WireGuardPrivateKey(bytes: key)
            }
            if let port = part.attribute(WGDEVICE_A_LISTEN_PORT.rawValue)?.load(UInt16.self) { device.port = port }
            for peer in (part.attribute(WGDEVICE_A_PEERS.rawValue) ?? []).attributeValues {
                Self.add(peer, to: &device)
            }
        }
        return device
    }

    /// A peer's addresses may continue in the next message, which repeats only its key.
    private static func add(_ attributes: NetlinkBytes, to device: inout ObservedDevice) {
        guard let key = attributes.attribute(WGPEER_A_PUBLIC_KEY.rawValue).flatMap({ WireGuardKey(bytes: $0) })
        else { return }
        var peer = device.peers[key] ?? ObservedDevice.Peer()
        if let interval = attributes.attribute(WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL.rawValue)?.load(UInt16.self) {
            peer.sendsKeepalives = interval != 0
        }
        if let time = attributes.attribute(WGPEER_A_LAST_HANDSHAKE_TIME.rawValue)?.load(Int64.self) {
            peer.lastHandshake = time
        }
        for entry in (attributes.attribute(WGPEER_A_ALLOWEDIPS.rawValue) ?? []).attributeValues {
            guard let address = entry.attribute(WGALLOWEDIP_A_IPADDR.rawValue).flatMap(NetlinkSocket.ipv4),
                let length = entry.attribute(WGALLOWEDIP_A_CIDR_MASK.rawValue)?.first
            else { continue }
            peer.allowedAddresses.append(IPv4Subnet(address, prefixLength: min(Int(length), 32)))
        }
        device.peers[key] = peer
    }

    /// Throws `.conflict` if the port is in use.
    package func apply(_ change: DeviceChange) throws(SwarmError) {
        if change.privateKey != nil || change.port != nil {
            let payload = request(WG_CMD_SET_DEVICE).put(WGDEVICE_A_PRIVATE_KEY.rawValue, change.privateKey?.bytes)
                .put(WGDEVICE_A_LISTEN_PORT.rawValue, change.port)
            try socket.request(family, payload, "set the key and port of the WireGuard device \(name)")
        }
        try send(change.removedPeers) { key, peer in
            peer.put(WGPEER_A_PUBLIC_KEY.rawValue, key.bytes).put(WGPEER_A_FLAGS.rawValue, WGPEER_F_REMOVE_ME.rawValue)
        }
        try send(change.peers, Self.encode)
    }

    private func send<Item>(_ items: [Item], _ encode: (Item, NetlinkRequest) -> Void) throws(SwarmError) {
        for start in stride(from: 0, to: items.count, by: Self.peersPerMessage) {
            let payload = request(WG_CMD_SET_DEVICE).nest(WGDEVICE_A_PEERS.rawValue) { list in
                for item in items[start...].prefix(Self.peersPerMessage) { list.nest(0) { encode(item, $0) } }
            }
            try socket.request(family, payload, "set the peers of the WireGuard device \(name)")
        }
    }

    private static func encode(_ peer: WireGuardPeer, into attributes: NetlinkRequest) {
        let keepalive = peer.sendsKeepalives ? WireGuardPeer.keepaliveSeconds : nil
        attributes.put(WGPEER_A_PUBLIC_KEY.rawValue, peer.publicKey.bytes)
            .put(WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL.rawValue, keepalive)
        guard let host = peer.endpoint else { return }
        let endpoint = sockaddr_in(
            sin_family: sa_family_t(AF_INET), sin_port: peer.port.bigEndian,
            sin_addr: in_addr(s_addr: host.value.bigEndian), sin_zero: (0, 0, 0, 0, 0, 0, 0, 0))
        attributes.put(WGPEER_A_FLAGS.rawValue, WGPEER_F_REPLACE_ALLOWEDIPS.rawValue)
            .put(WGPEER_A_ENDPOINT.rawValue, [UInt8](bytesOf: endpoint))
        attributes.nest(WGPEER_A_ALLOWEDIPS.rawValue) { list in
            list.nest(0) {
                $0.put(WGALLOWEDIP_A_FAMILY.rawValue, UInt16(AF_INET))
                    .put(WGALLOWEDIP_A_IPADDR.rawValue, peer.address.bytes)
                    .put(WGALLOWEDIP_A_CIDR_MASK.rawValue, UInt8(32))
            }
        }
    }

    private func request(_ command: wg_cmd) -> NetlinkRequest {
        Self.header(UInt8(command.rawValue)).put(WGDEVICE_A_IFNAME.rawValue, name)
    }

    private static func header(_ command: UInt8) -> NetlinkRequest {
        NetlinkRequest(genlmsghdr(cmd: command, version: 1, reserved: 0))
    }
}
