import Overlay
import Reports
import SwarmCore
import Testing

@Suite struct UserspaceProtocolTests {
    private let bytes = [UInt8](repeating: 0x0a, count: 32)
    private let text = String(repeating: "0a", count: 32)

    @Test func `a change names only what differs`() throws {
        let key = try #require(WireGuardKey(bytes: bytes))
        var change = DeviceChange()
        change.peers = [
            WireGuardPeer(publicKey: key, address: IPv4Address(0x0A00_0002), port: 7948, sendsKeepalives: true)
        ]
        let lines = [
            "set=1", "public_key=\(text)", "endpoint=10.0.0.2:7948", "replace_allowed_ips=true",
            "allowed_ip=10.0.0.2/32", "persistent_keepalive_interval=25", "", "",
        ]
        #expect(UserspaceProtocol.request(change) == lines.joined(separator: "\n"))
    }

    @Test func `a response is read with its peers`() throws {
        let lines = [
            "private_key=\(text)", "listen_port=7947", "public_key=\(text)", "endpoint=10.0.0.2:7947",
            "last_handshake_time_sec=17", "persistent_keepalive_interval=25", "allowed_ip=10.0.0.2/32", "errno=0", "",
        ]
        let device = try UserspaceProtocol.parse(response: lines.joined(separator: "\n"))
        let peer = try #require(device.peers.values.first)
        #expect(device.port == 7947 && device.privateKey?.bytes == bytes)
        #expect(peer.lastHandshake == 17 && peer.sendsKeepalives)
        #expect(peer.allowedAddresses.map(\.description) == ["10.0.0.2/32"])
    }

    @Test(arguments: [
        ("errno=-98\n\n", SwarmError.Code.conflict), ("errno=-22\n\n", .unavailable), ("listen_port=1\n", .unavailable),
    ])
    func `a failure or a cut-off response is an error`(response: String, code: SwarmError.Code) {
        #expect(throws: SwarmError(code, "")) { try UserspaceProtocol.parse(response: response) }
    }

    @Test func `a private key does not appear in descriptions`() throws {
        var change = DeviceChange()
        change.privateKey = WireGuardPrivateKey(bytes: bytes)
        let description = "\(change) \(String(reflecting: change))"
        #expect(description.contains("WireGuard private key"))
        #expect(!description.contains(Base64.string(bytes)) && !description.contains("10, 10"))
    }
}
