import DockerAPI
import EngineHTTP
import SwarmCore
import SwarmModel
import Testing

@Suite(.timeLimit(.minutes(1))) struct CertificateRoleTests {
    private let swarm = FakeSwarm()
    private let bot = ClientCertificateRole(commonName: "bot", role: .deployer, stacks: ["shop"])

    private func client(_ name: String) -> Principal.Identity { .certificate(name: name, address: "192.0.2.1:4000") }

    private func set(_ roles: ClientCertificateRole...) {
        swarm.with { $0.contents.certificates = roles }
        swarm.advance()
    }

    @Test func `a certificate has its own role, then the default, then admin`() async throws {
        let authenticator = swarm.authenticator()
        #expect(await authenticator.verdict(from: client("bot")) == "admin")
        #expect(swarm.with { $0.saved }.isEmpty)
        set(bot)
        #expect(
            try await authenticator.principal(from: client("bot"))
                == Principal(client("bot"), role: .deployer, stacks: ["shop"]))
        #expect(await authenticator.verdict(from: client("other")) == "admin")
        set(bot, ClientCertificateRole(commonName: "*", role: .viewer))
        #expect(await authenticator.verdict(from: client("bot")) == "deployer")
        #expect(await authenticator.verdict(from: client("")) == "viewer")
        set(.refuseOthers)
        #expect(await authenticator.verdict(from: client("bot")) == "401")
    }

    @Test func `a token replaces the certificate's rights, and a listener can require it`() async {
        let (authenticator, token) = (swarm.authenticator(), swarm.addToken("ci"))
        #expect(await authenticator.verdict(token, from: client("root")) == "viewer")
        #expect(await authenticator.verdict("Bearer x", from: client("root")) == "401")
        #expect(await authenticator.verdict(from: client("root"), on: .needsToken) == "401")
    }

    @Test func `without a quorum the last known roles apply, also after a restart`() async throws {
        let authenticator = swarm.authenticator()
        set(bot)
        #expect(await authenticator.verdict(from: client("bot")) == "deployer")
        swarm.with { $0.failure = FakeSwarm.noQuorum }
        swarm.advance()
        for node in [authenticator, swarm.authenticator(saved: try #require(swarm.with { $0.saved.last }))] {
            #expect(await node.verdict(from: client("bot")) == "deployer")
            #expect(await node.verdict(from: client("root")) == "admin")
        }
    }

    @Test func `a stream ends when its certificate's role changes`() async throws {
        let authenticator = swarm.authenticator()
        let principal = try await authenticator.principal(from: client("bot"))
        #expect(authenticator.applies(to: principal))
        try await authenticator.confirm(principal)
        set(bot)
        await #expect(throws: APIError.self) { try await authenticator.confirm(principal) }
        try await authenticator.waitForRevocation(of: principal)
    }

    @Test(arguments: ["", "a\nb", String(repeating: "x", count: 257)])
    func `invalid common names are refused`(name: String) {
        #expect(throws: SwarmError.self) { try ClientCertificateRole(commonName: name, role: .viewer).validate() }
    }
}
