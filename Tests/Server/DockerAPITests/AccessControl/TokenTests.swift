import DockerAPI
import EngineHTTP
import NIOCore
import NIOHTTP1
import SwarmCore
import SwarmModel
import Testing

@Suite(.timeLimit(.minutes(1))) struct TokenTests {
    private let swarm = FakeSwarm()
    private let authenticator: Authenticator
    private let remote = Principal.Identity.tcp(address: "[IPv4]192.0.2.1/192.0.2.1:4000")

    init() { authenticator = swarm.authenticator() }

    @Test func `a token gives its rights and no more, on every listener`() async throws {
        let token = swarm.addToken("ci", .deployer, stacks: ["shop"])
        let expected = Principal(
            FakeSwarm.local, role: .deployer, credential: .token(id: "id-ci", name: "ci"), stacks: ["shop"])
        let service = ListenerPolicy.service(APIGrant(service: "proxy", role: .admin))
        for policy in [.trustsConnection, .needsToken, .needsTokenOrCertificate, service] {
            #expect(try await authenticator.principal(token, on: policy) == expected)
        }
        #expect(await authenticator.verdict("Basic YTpi", token, token) == "deployer")
        #expect(await authenticator.verdict("bEARER  " + token.dropFirst(7)) == "deployer")
    }

    @Test func `a token can be the password of the user swarmd-token`() async {
        let secret = swarm.addToken("ci", .viewer).dropFirst(7)
        func login(_ text: String) -> String { "Basic " + Base64.string(Array(text.utf8)) }
        #expect(await authenticator.verdict(login("swarmd-token:\(secret)")) == "viewer")
        #expect(await authenticator.verdict(login("swarmd-token:")) == "401")
        #expect(await authenticator.verdict(login("proxy:\(secret)"), from: remote, on: .needsToken) == "401")
    }

    @Test func `without a token the listener decides, and no manager is asked`() async throws {
        #expect(await authenticator.verdict() == "admin")
        #expect(await authenticator.verdict("Basic YTpi") == "admin")
        #expect(await authenticator.verdict(from: remote, on: .needsToken) == "401")
        #expect(await authenticator.verdict("Basic YTpi", from: remote, on: .needsTokenOrCertificate) == "401")
        let grant = APIGrant(service: "proxy", role: .viewer, stacks: ["shop"])
        #expect(
            try await authenticator.principal(on: .service(grant))
                == Principal(FakeSwarm.local, role: .viewer, credential: .service(name: "proxy"), stacks: ["shop"]))
        #expect(swarm.with { $0.fetches } == 0)
    }

    @Test func `malformed and foreign tokens get 401`() async {
        let token = swarm.addToken("ci")
        let (other, foreign) = (swarm.addToken("other"), FakeSwarm().addToken("ci"))
        let malformed = ["Bearer", "Bearer x", "Bearer:" + token.dropFirst(6), token + "0", String(token.dropLast())]
        for header in malformed + [foreign, token.uppercased()] {
            #expect(await authenticator.verdict(header) == "401", "\(header)")
        }
        #expect(await authenticator.verdict(token, other) == "401")
    }

    @Test func `a token expires within a lease too`() async {
        let token = swarm.addToken("short", for: .milliseconds(100))
        #expect(await authenticator.verdict(token) == "viewer")
        swarm.advance(.milliseconds(100))
        let error = await #expect(throws: APIError.self) { try await authenticator.principal(token) }
        #expect(error?.status == .unauthorized && error?.message.contains("short expired") == true)
        #expect(swarm.with { $0.fetches } == 1)
    }

    @Test(arguments: [(1, "viewer"), (365 * 24, "401")])
    func `a token from a clock that was far ahead does not outlast its lifetime`(hours: Int, verdict: String) async {
        let token = swarm.addToken("early", for: .seconds((hours + 1) * 3600))
        let issue: Timestamp = Timestamp(nanoseconds: 0) + .seconds(hours * 3600)
        swarm.with { $0.contents.tokens[0].payload.issuedAt = issue }
        #expect(await authenticator.verdict(token) == verdict)
    }

    @Test func `a revoked token is refused once the lease has ended`() async {
        let token = swarm.addToken("ci")
        for _ in 0..<10 { #expect(await authenticator.verdict(token) == "viewer") }
        #expect(swarm.with { $0.fetches } == 1)
        swarm.with { $0.contents.tokens = [] }
        swarm.advance()
        #expect(await authenticator.verdict(token) == "401")
    }

    @Test func `a lease runs from the question, so a late answer serves only those who waited for it`() async {
        let token = swarm.addToken("ci")
        swarm.with { $0.delay = .seconds(3) }
        #expect(await authenticator.verdict(token) == "viewer")
        swarm.with { $0.contents.tokens = [] }
        #expect(await authenticator.verdict(token) == "401")
    }

    @Test func `a node that is cut off accepts no token`() async {
        let token = swarm.addToken("ci")
        #expect(await authenticator.verdict(token) == "viewer")
        swarm.with { $0.failure = FakeSwarm.noQuorum }
        swarm.advance()
        #expect(await authenticator.verdict(token) == "503")
        swarm.with { $0.failure = nil }
        swarm.advance()
        #expect(await authenticator.verdict(token) == "viewer")
    }

    @Test func `a request does not wait for a silent manager without limit`() async {
        let (silence, end) = AsyncStream<Never>.makeStream()
        defer { end.finish() }
        let cache = AccessTableCache(
            now: { .zero },
            source: { known in
                for await _ in silence {}
                return known
            })
        let impatient = Authenticator(cache, timeout: .milliseconds(10)) { .zero }
        #expect(await impatient.verdict(swarm.addToken("ci")) == "503")
    }

    @Test func `failures are limited by source, and a valid token still passes`() async {
        let (token, wrong) = (swarm.addToken("ci"), FakeSwarm().addToken("ci"))
        for port in 0..<30 {
            #expect(
                await authenticator.verdict(wrong, from: .tcp(address: "[IPv4]192.0.2.1/192.0.2.1:\(port)")) == "401")
        }
        #expect(await authenticator.verdict(wrong, from: remote) == "429")
        #expect(await authenticator.verdict(from: remote, on: .needsToken) == "429")
        #expect(await authenticator.verdict(token, from: remote) == "viewer")
        #expect(await authenticator.verdict(wrong) == "401")
        #expect(swarm.with { $0.fetches } == 1)
        swarm.advance(.seconds(1))
        #expect(await authenticator.verdict(wrong, from: remote) == "401")
        #expect(await authenticator.verdict(wrong, from: remote) == "429")
    }

    @Test(arguments: [false, true]) func `a stream ends at revocation and at expiry`(expires: Bool) async throws {
        let principal = try await authenticator.principal(swarm.addToken("ci", for: .seconds(10)))
        try await authenticator.confirm(principal)
        if !expires { swarm.with { $0.contents.tokens = [] } }
        swarm.advance(.seconds(expires ? 10 : 1))
        try await authenticator.waitForRevocation(of: principal)
        await #expect(throws: APIError.self) { try await authenticator.confirm(principal) }
    }

    @Test func `a stream survives a short outage and ends in a long one`() async throws {
        let principal = try await authenticator.principal(swarm.addToken("ci"))
        swarm.with { ($0.failure, $0.delay) = (FakeSwarm.noQuorum, .seconds(20)) }
        swarm.advance()
        try await authenticator.waitForRevocation(of: principal)
        // The timeout of 50 s lasts for three failed attempts.
        #expect(swarm.with { $0.fetches } == 1 + 3)
    }

    @Test func `a body that arrives after revocation is refused`() async {
        let token = swarm.addToken("ci", .deployer)
        var router = Router(versions: APIVersion(1, 24)...APIVersion(1, 50))
        router.on(.POST, "/create", access: .deployer) { request in
            _ = try await request.body.collect(upTo: 100)
            return Response(.created)
        }
        let body = RequestBody { [swarm] in
            swarm.with { $0.contents.tokens = [] }
            swarm.advance()
            return nil
        }
        let head = HTTPRequestHead(version: .http1_1, method: .POST, uri: "/create", headers: ["Authorization": token])
        let response = await authenticator.protect(router, .needsToken).respond(to: head, body: body, from: remote)
        #expect(response.status == .unauthorized && response.headers["WWW-Authenticate"] == ["Bearer"])
    }

    @Test(arguments: [[], [""], ["a b"], ["a,b"], (0...64).map { "s\($0)" }])
    func `invalid lists of stacks are refused`(stacks: [String]) {
        #expect(throws: SwarmError.self) { try AccessToken(TokenSecret(), role: .viewer, stacks: stacks).validate() }
    }

    @Test func `the stored form does not contain the secret`() throws {
        let secret = TokenSecret()
        let spec = try CustomResourceSpec(name: "ci", AccessToken(secret, role: .viewer))
        #expect(!spec.payload.bytes.contains(Array(secret.text.utf8.suffix(16))))
        #expect(try spec.payload(as: AccessToken.self) == AccessToken(secret, role: .viewer))
    }
}
