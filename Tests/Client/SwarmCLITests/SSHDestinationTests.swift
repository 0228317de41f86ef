import SwarmClient
import SwarmCore
import Testing

@Suite struct SSHDestinationTests {
    @Test func `the user and the port are options, and the host follows the last option`() throws {
        let words = try SSHDestination("deploy@web-1.example:2222").arguments
        #expect(
            words.dropLast() == ["-T", "-o", "ConnectTimeout=30", "-l", "deploy", "-p", "2222", "--", "web-1.example"])
        #expect(
            try SSHDestination("my_alias/").arguments.dropLast() == ["-T", "-o", "ConnectTimeout=30", "--", "my_alias"])
    }

    @Test func `accepts IPv6 addresses, domain users and a socket`() throws {
        let destination = try SSHDestination("ann%40corp@[fe80::1%25eth0]:22/run/other.sock")
        #expect(destination.user == "ann@corp")
        #expect(destination.host == "fe80::1%eth0")
        #expect(destination.port == 22)
        #expect(
            destination.arguments.last?.contains("swarmctl --host unix:///run/other.sock system dial-stdio") == true)
        #expect(try SSHDestination("ann@corp@host").user == "ann@corp")
    }

    @Test(arguments: [
        "", "-v", "ann@-v", "-v@host", "%2dv@host", "[-v]", "@host", "ann@", "two words", "host;x", "$(x)@host",
        "host:",
        "host:0", "host:65536", "host:ssh", "[::1", "[::1]22", "host?x=1", "host#x", "host/it's", "host/a b", "a%@host",
    ])
    func `rejects an invalid address`(text: String) {
        #expect(throws: SwarmError.self) { try EngineHost("ssh://" + text) }
    }

    @Test(arguments: ["ann:hunter2@host", "ann:hunter2/x@host"])
    func `rejects a password without printing it`(text: String) {
        let message = #expect(throws: SwarmError.self) { try SSHDestination(text) }?.message ?? ""
        #expect(message.contains("password") && !message.contains("hunter2"))
    }

    @Test func `ignores TLS settings`() throws {
        let security = EngineSecurity(authority: "/missing/ca.pem", certificate: nil, key: nil)
        #expect(try EngineHost("ssh://host", security: security).security == nil)
    }
}
