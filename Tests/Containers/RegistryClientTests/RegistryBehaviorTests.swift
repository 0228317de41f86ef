import NIOHTTP1
import SwarmCore
import SwarmModel
import Synchronization
import Testing

@testable import RegistryClient

/// Token scopes, rate limits and error bodies, as public registries use them.
@Suite struct RegistryBehaviorTests {
    private static func repository(
        _ registry: FakeRegistry, for purpose: Repository.Purpose = .pull, credentials: RegistryCredentials? = nil
    ) throws -> Repository {
        let reference = try #require(ImageReference("\(registry.host)/app"))
        return try Repository(reference, for: purpose, credentials: credentials, settings: RegistrySettings())
    }

    /// A registry whose ping names a placeholder scope. Its token is the query that requested it.
    private static func tokenRegistry(_ image: FakeImage, demanding scope: String) -> FakeRegistry.Answer {
        { request in
            if request.path == "/token" {
                if request.query.contains("user%2Fimage") { return FakeImage.error(.forbidden, "DENIED", "denied") }
                return .init(body: Array("{\"token\":\"\(request.query)\"}".utf8))
            }
            let token = request.header("authorization") ?? ""
            if scope.split(separator: " ").allSatisfy({ token.contains(Repository.encode([("scope", String($0))])) }) {
                return image.reply(request)
            }
            let named = request.path == "/v2/" ? "repository:user/image:pull" : scope
            let challenge = "Bearer realm=\"http://\(request.header("host") ?? "")/token\",scope=\"\(named)\""
            return .init(status: .unauthorized, headers: [("www-authenticate", challenge)])
        }
    }

    @Test(arguments: [(Repository.Purpose.pull, "pull"), (.push, "pull%2Cpush")])
    func `the scope of the ping is ignored`(purpose: Repository.Purpose, actions: String) async throws {
        let image = FakeImage(layerBytes: 10)
        try await FakeRegistry.with(Self.tokenRegistry(image, demanding: "repository:app:pull")) { registry in
            let top = try await Self.repository(registry, for: purpose).resolve()
            #expect(top.digest == image.digest)
            let queries = registry.requests.filter { $0.path == "/token" }.map(\.query)
            #expect(queries == ["scope=repository%3Aapp%3A\(actions)"])
        }
    }

    @Test func `scopes that a request is challenged for are added to the repository's own`() async throws {
        let image = FakeImage(layerBytes: 10)
        try await FakeRegistry.with(Self.tokenRegistry(image, demanding: "a:b:c repository:app:pull")) { registry in
            let top = try await Self.repository(registry).resolve()
            #expect(top.digest == image.digest)
            let query = registry.requests.last { $0.path == "/token" }?.query
            #expect(query == "scope=repository%3Aapp%3Apull&scope=a%3Ab%3Ac")
        }
    }

    @Test(arguments: ["/manifests/", "/blobs/"])
    func `a request is not repeated before Retry-After has passed`(path: String) async throws {
        let image = FakeImage(layerBytes: 10)
        let times = Mutex<[ContinuousClock.Instant]>([])
        let answer: FakeRegistry.Answer = { request in
            guard request.path.contains(path) else { return image.reply(request) }
            return times.withLock { times in
                times.append(.now)
                return times.count > 1
                    ? image.reply(request) : .init(status: .tooManyRequests, headers: [("retry-after", "1")])
            }
        }
        try await FakeRegistry.with(answer) { registry in
            let repository = try Self.repository(registry)
            #expect(try await repository.resolve().digest == image.digest)
            #expect(try await repository.fetch(image.layer, limit: 100).count == 10)
        }
        let seen = times.withLock { $0 }
        try #require(seen.count == 2)
        #expect(seen[1] - seen[0] >= .seconds(1))
    }

    @Test func `a long Retry-After fails at once with the registry's text`() async throws {
        let answer: FakeRegistry.Answer = { request in
            if request.path == "/v2/" { return .init() }
            var reply = FakeImage.error(.tooManyRequests, "TOOMANYREQUESTS", "You have reached your pull rate limit.")
            reply.headers.append(("retry-after", "21600"))
            return reply
        }
        try await FakeRegistry.with(answer) { registry in
            let error = await #expect(throws: SwarmError.self) { try await Self.repository(registry).resolve() }
            #expect(
                error?.message
                    == "\(registry.host): toomanyrequests: You have reached your pull rate limit. (retry after 6h0m0s)")
            #expect(registry.requests.filter { $0.path.contains("/manifests/") }.map(\.method) == [.HEAD, .GET])
        }
    }

    @Test(arguments: [401, 402, 403, 404, 412])
    func `the registry's text is reported although HEAD has no body`(status: Int) async throws {
        let refusal = FakeImage.error(HTTPResponseStatus(statusCode: status), "DENIED", "Your token has expired.")
        let answer: FakeRegistry.Answer = { $0.path == "/v2/" ? .init() : refusal }
        try await FakeRegistry.with(answer) { registry in
            let repository = try Self.repository(registry, credentials: .init(username: "u", password: "p"))
            let error = await #expect(throws: SwarmError.self) { try await repository.resolve() }
            #expect(error?.message.hasSuffix("denied: Your token has expired.") == true)
        }
    }

    @Test(arguments: [
        (#"{"errors":[{"code":"A_B","message":"x","detail":{"k":1}},{"code":"C","detail":"y"}]}"#, "a b: x; c: c: y"),
        (#"{"errors":[{"status":403,"message":"blocked by policy"}]}"#, "blocked by policy"),
        (#"{"details":"incorrect username or password"}"#, "incorrect username or password"),
        (#"{"error":"invalid_grant","error_description":"expired"}"#, "invalid_grant: expired"),
        ("Quota\r\nexceeded\u{1b}[2J\n", "Quota exceeded [2J"), ("<html>502</html>", nil), ("{}", nil), ("", nil),
    ])
    func `error bodies become one printable line`(body: String, text: String?) {
        #expect(RegistryErrors.words(Array(body.utf8))?.text == text)
    }
}
