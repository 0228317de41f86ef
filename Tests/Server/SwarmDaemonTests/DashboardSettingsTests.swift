import Dashboard
import SwarmCore
import Testing

@testable import SwarmDaemon

@Suite struct DashboardSettingsTests {
    private func parse(_ flags: String) throws -> DaemonConfiguration {
        let arguments = ["--dashboard-addr"] + flags.split(separator: " ").map(String.init)
        return try DaemonConfiguration(arguments: arguments, environment: [:], fileText: nil)
    }

    private static let cases: [(String, DashboardSettings.Security, String)] = [
        ("127.0.0.1:9000", .plain, "http://127.0.0.1:9000"),
        ("[::1]:9000 --tlscert c --tlskey k", .plain, "http://[::1]:9000"),
        ("localhost:9000 --dashboard-url https://swarm.example/", .plain, "https://swarm.example"),
        (":9000", .selfSigned, "https://192.0.2.1:9000"),
        ("[::]:443 --insecure-tcp", .selfSigned, "https://192.0.2.1"),
        ("192.0.2.7:9000 --tlscert c --tlskey k", .files(certificate: "c", key: "k"), "https://192.0.2.7:9000"),
        (
            "127.0.0.1:9000 --dashboard-tlscert d --dashboard-tlskey e", .files(certificate: "d", key: "e"),
            "https://127.0.0.1:9000"
        ),
    ]

    @Test func `only loopback is served without TLS, and the link has an address that clients can use`() throws {
        for (flags, security, link) in Self.cases {
            let configuration = try parse(flags)
            let (dashboard, api) = (configuration.dashboard, configuration.tls)
            #expect(dashboard.security(api: api) == security, "\(flags)")
            #expect(dashboard.origin(api: api, nodeAddress: "192.0.2.1")?.description == link)
        }
    }

    @Test(arguments: [
        "9000", "a:0", ":9000 --dashboard-tlscert c", ":9000 --dashboard-url http://swarm.example",
        ":9000 --dashboard-url https://swarm.example/path",
    ])
    func `bad flags are refused`(flags: String) { #expect(throws: SwarmError.self) { try parse(flags) } }
}
