import DockerAPI
import SwarmCore
import Testing

@testable import SwarmDaemon

@Suite struct ListenerPolicyTests {
    private func policy(_ flags: String) throws -> ListenerPolicy {
        let arguments = ["--host", "tcp://127.0.0.1:2376"] + flags.split(separator: " ").map(String.init)
        return try DaemonConfiguration(arguments: arguments, environment: [:], fileText: nil).tls.policy
    }

    @Test func `the flags decide what a request without a token gets`() throws {
        let files = "--tlscert c --tlskey k"
        #expect(try policy("--insecure-tcp") == .trustsConnection)
        #expect(try policy("--insecure-tcp --require-token") == .needsToken)
        #expect(try policy("--tls --insecure-tcp \(files)") == .needsToken)
        #expect(try policy("--tls --tlscacert a \(files)") == .needsTokenOrCertificate)
        #expect(try policy("--tlsverify --tlscacert a \(files)") == .needsTokenOrCertificate)
        #expect(try policy("--tlsverify --require-token --tlscacert a \(files)") == .needsToken)
    }

    @Test(arguments: ["--require-token", "--tls", "--tls --tlscert c", "--tls --tlsverify --tlscert c --tlskey k"])
    func `incomplete flags are refused`(flags: String) {
        #expect(throws: SwarmError.self) { try policy(flags) }
    }
}
