import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import DockerAPI

struct SessionTests {
    private let api: SignInAPI

    init() async throws { api = try await SignInAPI() }

    private func createToken(_ name: JSONValue, expires: JSONValue, as caller: String?) async -> SignInAPI.Reply {
        await api.call(.POST, "tokens", ["Name": name, "Role": "admin", "Expires": expires], as: caller)
    }

    private func addSessions(_ count: Int, seconds: Int, subject: (Int) -> String) throws {
        let id: ObjectID = try IdentityProvider.find("ci", in: api.node.snapshot()).id
        for index in 0..<count {
            var token = AccessToken(TokenSecret(), role: .viewer, expiresAt: api.node.now() + .seconds(seconds))
            token.session = .init(providerID: id, issuer: FakeProvider.issuer, subject: subject(index))
            let spec = try CustomResourceSpec(name: "s\(seconds)-\(index)", token)
            _ = try api.node.submit(.resource(.create(spec)), as: .daemon)
        }
    }

    @Test func `no chain of tokens outlives its session or its provider`() async throws {
        let session = try await api.session(["groups": "platform"])
        #expect(await createToken("a", expires: .null, as: session).fails(403, "outlives"))
        #expect(await createToken("a", expires: "61m", as: session).fails(403, "outlives"))
        let child = try #require(await createToken("a", expires: "30m", as: session).body["Token"]?.text)
        #expect(await createToken("b", expires: "31m", as: child).fails(403, "outlives"))
        let version: String = AccessTable.version(of: api.node.snapshot())
        #expect(await api.call(.DELETE, "identity-providers/ci").status == 204)
        #expect(AccessTable.version(of: api.node.snapshot()) != version)
        for token in [session, child] { #expect(await api.call(.GET, "whoami", as: token).status == 401) }
        #expect(SessionTable(api.node.snapshot(), at: api.node.now()).ended.count == 2)
    }

    @Test(arguments: ["viewer", "operator", "deployer", "admin"], [false, true])
    func `each role signs in and out`(role: String, isLimited: Bool) async throws {
        var rule: JSONValue = ["Claims": ["sub": "alice"], "Role": .string(role)]
        if isLimited { rule["Stacks"] = ["shop"] }
        #expect(await api.set("ci", ["Audience": "swarm", "Rules": [rule]]).status == 204)
        let session: String = try await api.session()
        #expect(await api.call(.GET, "whoami", as: session).body["Role"]?.text == role)
        #expect(await api.call(.DELETE, "session", as: session).status == 204)
        #expect(api.tokenCount == 0)
    }

    @Test func `ordinary tokens are not signed out, limited or deleted`() async throws {
        let token = try #require(await createToken("a", expires: "1s", as: nil).body["Token"]?.text)
        #expect(await createToken("b", expires: .null, as: token).status == 201)
        #expect(await api.call(.DELETE, "session", as: token).status == 404)
        #expect(SessionTable(api.node.snapshot(), at: api.node.now() + .seconds(5)).ended.isEmpty)
    }

    @Test func `only the oldest of very many expired tokens are deleted`() throws {
        for index in 0..<SessionTable.expiredTokensMax + 2 {
            let token = AccessToken(TokenSecret(), role: .viewer, expiresAt: api.node.now() + .seconds(index + 1))
            _ = try api.node.submit(.resource(.create(try CustomResourceSpec(name: "t\(index)", token))), as: .daemon)
        }
        let store: ObjectStore = api.node.snapshot()
        let ended: [ObjectID] = SessionTable(store, at: api.node.now() + .seconds(10_000)).ended
        #expect(ended.map { store.resources[$0]?.spec.name } == ["t0", "t1"])
    }

    @Test func `a subject with too many sessions loses its oldest`() async throws {
        let oldest = try await api.session()
        try addSessions(SessionTable.perSubjectMax - 1, seconds: 60) { _ in "alice" }
        _ = try await api.session()
        #expect(await api.call(.GET, "whoami", as: oldest).status == 401)
        #expect(api.tokenCount == SessionTable.perSubjectMax)
    }

    @Test func `only valid sessions count towards a provider's limit`() async throws {
        try addSessions(5, seconds: 0) { "user\($0)" }
        try addSessions(SessionTable.perProviderMax - 1, seconds: 60) { "user\($0)" }
        _ = try await api.session()
        #expect(await api.exchange(try api.provider.token()).fails(403, "1000 sessions"))
        #expect(SessionTable(api.node.snapshot(), at: api.node.now()).ended.count == 5)
    }
}
