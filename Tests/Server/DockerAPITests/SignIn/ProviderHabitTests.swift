import NIOHTTP1
import SwarmCore
import SwarmModel
import Testing

@testable import DockerAPI

/// Where common providers differ from each other.
struct ProviderHabitTests {
    private let api: SignInAPI

    init() async throws {
        api = try await SignInAPI()
        api.provider.with {
            $0.response = (200, ["device_code": "d", "verification_uri": "https://id.example/d"])
            $0.metadata["token_endpoint_auth_methods_supported"] = ["client_secret_basic", "client_secret_post"]
        }
    }

    private var form: String { api.provider.with { $0.lastForm } }
    private var authorization: String? { api.provider.with { $0.lastAuthorization } }

    private func start() async -> SignInAPI.Reply { await api.call(.POST, "sign-in/corp/start") }

    private func finish(_ prompt: SignInAPI.Reply) async throws -> SignInAPI.Reply {
        let token: String = try api.provider.token()
        api.provider.with { $0.response.body["id_token"] = .string(token) }
        return await api.call(.POST, "sign-in/corp/finish", ["Ticket": prompt.body["Ticket"] ?? .null])
    }

    /// It follows server/deviceflowhandlers.go of dexidp/dex.
    @Test func `the device request to Dex has the secret in its form, and asks for groups`() async {
        api.provider.with { $0.metadata["scopes_supported"] = ["openid", "groups"] }
        #expect(await start().status == 200)
        #expect(form.contains("client_secret=a%20b") && form.contains("groups") && authorization == nil)
        #expect(await api.set("corp", ["ClientID": "swarm", "Scopes": ["email"]]).status == 204)
        #expect(await start().status == 200)
        #expect(!form.contains("groups"))
    }

    @Test(arguments: [true, false])
    func `a client may be allowed only one way to send its secret`(isBasic: Bool) async throws {
        api.provider.with { $0.demandsBasic = isBasic }
        let prompt: SignInAPI.Reply = await start()
        #expect(!form.contains("groups"))
        #expect(try await finish(prompt).token != nil)
    }

    @Test func `a secret does not follow to another issuer`() async {
        api.provider.with { $0.metadata["issuer"] = "https://other.example" }
        #expect(await api.set("corp", ["ClientID": "swarm", "Issuer": "https://other.example"]).status == 204)
        #expect(await start().status == 200)
        #expect(!form.contains("client_secret") && authorization == nil)
    }

    /// It follows authentik/providers/oauth2/views/device_backchannel.py of goauthentik/authentik.
    @Test func `one source cannot use up authentik's device codes`() async throws {
        api.provider.with { $0.metadata["device_authorization_endpoint"] = "https://id.example/application/o/device/" }
        let first: SignInAPI.Reply = await start()
        for _ in 2...8 { #expect(await start().status == 200) }
        #expect(await start().fails(429, "unfinished"))
        #expect(try await finish(first).token != nil)
        api.provider.with { $0.response = (429, ["error": "slow_down"]) }
        #expect(await start().fails(503, "rate limit for device sign-ins"))
    }

    /// The slash is from Keycloak's GroupMembershipMapper.java.
    @Test(arguments: [
        ("groups", #"{"groups":["/wanted"]}"#, "leading slash"), ("groups", "{}", #""groups" is missing"#),
        ("groups", #"{"groups":["a","b"]}"#, #"has "a, b""#), ("groups", #"{"groups":[]}"#, "is empty"),
        ("email", #"{"email":"wanted","email_verified":false}"#, #"email_verified is "false""#),
    ])
    func `a refusal names the claim, and not what the rule wants`(name: String, identity: String, words: String) throws
    {
        let rule: ClaimRule = ClaimRule(claims: [name: "wanted"], role: .viewer)
        let reason: String = RuleMismatch.explain([rule], for: try JSONValue(text: identity))
        #expect(reason.contains(words))
        #expect(identity.contains("wanted") || !reason.contains("wanted"))
    }
}
