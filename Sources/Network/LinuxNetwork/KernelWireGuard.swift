import CNetlink
import Glibc
package import Overlay
import Reports
package import SwarmCore

/// Reads and changes one of the kernel's WireGuard devices through generic netlink. The numbers are those of
/// `linux/genetlink.h` and `linux/wireguard.h`.
package struct KernelWireGuard {
    private enum Controller {
        static let family = 16
        static let getFamily: UInt8 = 3
        static let (id, name) = (1, 2)
    }
    private enum Device {
        static let (get, set): (UInt8, UInt8) = (0, 1)
        static let (name, privateKey, port, peers) = (2, 3, 6, 8)
    }
    private enum Peer {
        static let (publicKey, flags, endpoint, keepalive, lastHandshake, allowed) = (1, 3, 4, 5, 6, 9)
        static let (remove, replaceAllowed): (UInt32, UInt32) = (1, 2)
    }
    private enum Allowed {
        static let (family, address, prefixLength) = (1, 2, 3)
    }

    /// libnl sends at most one page.
    private static let peersPerMessage = 24
    private static let nested = Int(NLA_F_NESTED)

    private let socket: NetlinkSocket
    private let family: Int
    private let name: String

    package init(_ name: String, in underlay: EncryptedUnderlay) throws(SwarmError) {
        let families = try underlay.generic.dump(
            Controller.family, Self.header(Controller.getFamily), "list the netlink families")
        let own = families.map { $0.dropFirst(4) }.first { $0.attribute(Controller.name)?.cString == "wireguard" }
        guard let id = own?.attribute(Controller.id) else {
            throw SwarmError(.unimplemented, "the kernel has no WireGuard")
        }
        (socket, family, self.name) = (underlay.generic, Int(id.hostInteger(at: 0, length: 2)), name)
    }

    package func read() throws(SwarmError) -> ObservedDevice {
        var device = ObservedDevice()
        for message in try socket.dump(family, request(Device.get), "read the WireGuard device \(name)") {
            for attribute in NetlinkAttribute.list(message.dropFirst(4)) {
                switch attribute.type {
                case Device.privateKey: device.privateKey = WireGuardPrivateKey(bytes: attribute.value)
                case Device.port: device.port = UInt16(attribute.value.hostInteger(at: 0, length: 2))
                case Device.peers:
                    for peer in NetlinkAttribute.list(attribute.value) { Self.add(peer.value, to: &device) }
                default: continue
                }
            }
        }
        return device
    }

    /// A peer's addresses may continue in the next message, which repeats only its key.
    private static func add(_ attributes: ArraySlice<UInt8>, to device: inout ObservedDevice) {
        guard let key = attributes.attribute(Peer.publicKey).flatMap({ WireGuardKey(bytes: $0) }) else { return }
        var peer = device.peers[key] ?? ObservedDevice.Peer()
        if let interval = attributes.attribute(Peer.keepalive) {
            peer.sendsKeepalives = interval.hostInteger(at: 0, length: 2) != 0
        }
        if let time = attributes.attribute(Peer.lastHandshake) { peer.lastHandshake = Int64(time.hostInteger(at: 0)) }
        for entry in NetlinkAttribute.list(attributes.attribute(Peer.allowed) ?? []) {
            guard let address = entry.value.attribute(Allowed.address).flatMap({ NetlinkSocket.ipv4(Array($0)) }),
                let length = entry.value.attribute(Allowed.prefixLength)?.first
            else { continue }
            peer.allowedAddresses.append(IPv4Subnet(address, prefixLength: min(Int(length), 32)))
        }
        device.peers[key] = peer
    }

    /// Throws `.conflict` if the port is in use.
    package func apply(_ change: DeviceChange) throws(SwarmError) {
        if change.privateKey != nil || change.port != nil {
            var payload = request(Device.set)
            if let key = change.privateKey { payload.put(Device.privateKey, key.bytes) }
            if let port = change.port { payload.put(Device.port, port) }
            try socket.request(family, payload, "set the key and port of the WireGuard device \(name)")
        }
        try send(change.removedPeers) { key, attributes in
            attributes.put(Peer.publicKey, key.bytes)
            attributes.put(Peer.flags, Peer.remove)
        }
        try send(change.peers, Self.encode)
    }

    private func send<Item>(_ items: [Item], _ encode: (Item, inout NetlinkPayload) -> Void) throws(SwarmError) {
        for start in stride(from: 0, to: items.count, by: Self.peersPerMessage) {
            var payload = request(Device.set)
            payload.nest(Device.peers | Self.nested) { list in
                for item in items[start...].prefix(Self.peersPerMessage) {
                    list.nest(Self.nested) { encode(item, &$0) }
                }
            }
            try socket.request(family, payload, "set the peers of the WireGuard device \(name)")
        }
    }

    private static func encode(_ peer: WireGuardPeer, into attributes: inout NetlinkPayload) {
        attributes.put(Peer.publicKey, peer.publicKey.bytes)
        if peer.sendsKeepalives { attributes.put(Peer.keepalive, WireGuardPeer.keepaliveSeconds) }
        guard let host = peer.endpoint else { return }
        attributes.put(Peer.flags, Peer.replaceAllowed)
        // struct sockaddr_in
        var endpoint = NetlinkPayload()
        endpoint.append(UInt16(AF_INET))
        endpoint.append(peer.port.bigEndian)
        endpoint.append(host.value.bigEndian)
        endpoint.append(UInt64(0))
        attributes.put(Peer.endpoint, endpoint.bytes)
        attributes.nest(Peer.allowed | nested) { list in
            list.nest(nested) { entry in
                entry.put(Allowed.family, UInt16(AF_INET))
                entry.put(Allowed.address, peer.address)
                entry.put(Allowed.prefixLength, UInt8(32))
            }
        }
    }

    private func request(_ command: UInt8) -> NetlinkPayload {
        var payload = Self.header(command)
        payload.put(Device.name, name)
        return payload
    }

    /// `struct genlmsghdr`, with version 1.
    private static func header(_ command: UInt8) -> NetlinkPayload {
        var payload = NetlinkPayload()
        for byte in [command, 1, 0, 0] { payload.append(byte) }
        return payload
    }
}
