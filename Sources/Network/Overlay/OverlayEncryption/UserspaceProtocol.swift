import Reports
package import SwarmCore

/// The text protocol of `wireguard-go`'s control socket: lines of `key=value`, ended by an empty line.
package enum UserspaceProtocol {
    package static let readRequest = "get=1\n\n"
    /// Linux's `EADDRINUSE`.
    private static let addressInUse = 98

    /// The request may hold a private key, so it must not be logged.
    package static func request(_ change: DeviceChange) -> String {
        var lines = ["set=1"]
        if let key = change.privateKey { lines.append("private_key=" + Hexadecimal.encode(key.bytes)) }
        if let port = change.port { lines.append("listen_port=\(port)") }
        for key in change.removedPeers { lines += ["public_key=" + Hexadecimal.encode(key.bytes), "remove=true"] }
        for peer in change.peers {
            lines.append("public_key=" + Hexadecimal.encode(peer.publicKey.bytes))
            if let endpoint = peer.endpoint {
                lines += [
                    "endpoint=\(endpoint):\(peer.port)", "replace_allowed_ips=true", "allowed_ip=\(peer.address)/32",
                ]
            }
            if peer.sendsKeepalives { lines.append("persistent_keepalive_interval=\(WireGuardPeer.keepaliveSeconds)") }
        }
        return lines.joined(separator: "\n") + "\n\n"
    }

    /// Reads the response to either request. Throws `.conflict` if the port is in use.
    package static func parse(response: String) throws(SwarmError) -> ObservedDevice {
        var device = ObservedDevice()
        var peer: WireGuardKey?
        for line in response.utf8.split(separator: UInt8(ascii: "\n")) {
            let parts = line.split(separator: UInt8(ascii: "="), maxSplits: 1).map { Substring($0) }
            guard parts.count == 2 else { continue }
            let value = parts[1]
            switch (parts[0], peer) {
            case ("errno", _):
                guard value != "0" else { return device }
                throw SwarmError(
                    Int(value)?.magnitude == UInt(addressInUse) ? .conflict : .unavailable,
                    "wireguard-go rejected a request with error number \(value.prefix(12))")
            case ("private_key", _): device.privateKey = WireGuardPrivateKey(bytes: bytes(hexadecimal: value))
            case ("listen_port", _): device.port = UInt16(value) ?? 0
            case ("public_key", _):
                peer = WireGuardKey(bytes: bytes(hexadecimal: value))
                if let peer { device.peers[peer] = ObservedDevice.Peer() }
            case ("allowed_ip", let peer?):
                if let subnet = IPv4Subnet(String(value)) { device.peers[peer]?.allowedAddresses.append(subnet) }
            case ("persistent_keepalive_interval", let peer?): device.peers[peer]?.sendsKeepalives = value != "0"
            case ("last_handshake_time_sec", let peer?): device.peers[peer]?.lastHandshake = Int64(value) ?? 0
            default: continue
            }
        }
        throw SwarmError(.unavailable, "the response of wireguard-go is incomplete")
    }

    /// Empty if the text is malformed.
    private static func bytes(hexadecimal text: Substring) -> [UInt8] {
        let digits = text.compactMap(\.hexDigitValue)
        guard digits.count == text.count, digits.count.isMultiple(of: 2) else { return [] }
        return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }
}
