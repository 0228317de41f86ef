import NIOHTTP1
import SwarmCore
import SwarmModel
import Synchronization
import Testing

@testable import RegistryClient

/// Limits as in content/manuals/docker-hub/usage/pulls.md of docker/docs, and tokens as in distribution's
/// docs/content/spec/auth/token.md.
@Suite struct RefusalTests {
    private static func repository(_ registry: FakeRegistry, hasLogin: Bool = false) throws -> Repository {
        let reference = try #require(ImageReference("\(registry.host)/app"))
        let login = hasLogin ? RegistryCredentials(username: "u", password: "p") : nil
        return try Repository(reference, credentials: login, settings: RegistrySettings())
    }

    private static func methods(_ registry: FakeRegistry) -> [HTTPMethod] {
        registry.requests.filter { $0.path.contains("/manifests/") }.map(\.method)
    }

    /// A token's status of 0 is a registry without a token server.
    @Test(arguments: [
        (0, 401, true, "registry-login-refused"), (0, 403, true, "registry-login-refused"),
        (401, 401, true, "registry-login-refused"), (403, 401, true, "registry-login-refused"),
        (400, 401, true, "registry-login-refused"), (200, 401, true, "registry-login-required"),
        (200, 403, true, "registry-login-required"), (200, 401, false, "registry-login-required"),
        (0, 401, false, "registry-login-required"), (429, 401, false, "registry-limit"),
        (0, 429, true, "registry-limit"), (0, 404, true, ""), (0, 503, true, ""),
    ])
    func `each refusal has its reason`(token: Int, manifest: Int, hasLogin: Bool, reason: String) async throws {
        let answer: FakeRegistry.Answer = { request in
            if request.path == "/token" { return .init(status: .init(statusCode: token), body: Array(Self.token.utf8)) }
            guard request.path == "/v2/" else { return .init(status: .init(statusCode: manifest)) }
            let bearer = "Bearer realm=\"http://\(request.header("host") ?? "")/token\""
            return .init(status: .unauthorized, headers: [("www-authenticate", token == 0 ? "Basic" : bearer)])
        }
        try await FakeRegistry.with(answer) { registry in
            let repository = try Self.repository(registry, hasLogin: hasLogin)
            let error = await #expect(throws: SwarmError.self) { try await repository.resolve() }
            #expect(error?.refusal == RegistryRefusal(rawValue: reason))
        }
    }

    private static let token = #"{"token":"t"}"#

    @Test func `a quota that is used up is not asked again`() async throws {
        let image = FakeImage(layerBytes: 10)
        let answer: FakeRegistry.Answer = { request in
            guard request.method == .GET, request.path != "/v2/" else { return image.reply(request) }
            var reply = FakeImage.error(.tooManyRequests, "TOOMANYREQUESTS", "You have reached your pull rate limit.")
            reply.headers.append(("ratelimit-remaining", "0;w=21600"))
            return reply
        }
        try await FakeRegistry.with(answer) { registry in
            let repository = try Self.repository(registry)
            let top = try await repository.resolve()
            let error = await #expect(throws: SwarmError.self) { try await repository.manifest(top) }
            #expect(error?.refusal == .limit)
            #expect(Self.methods(registry) == [.HEAD, .GET])
        }
    }

    @Test(arguments: [(429, "HEAD"), (404, "GET"), (405, "GET"), (501, "GET"), (200, "GET")])
    func `only a throttled HEAD is repeated as HEAD`(status: Int, second: String) async throws {
        let image = FakeImage(layerBytes: 10)
        let count = Mutex(0)
        let answer: FakeRegistry.Answer = { request in
            guard request.method == .HEAD else { return image.reply(request) }
            return count.withLock { count in
                count += 1
                return count > 1 ? image.reply(request) : .init(status: .init(statusCode: status))
            }
        }
        try await FakeRegistry.with(answer) { registry in
            let top = try await Self.repository(registry).resolve()
            #expect(top.digest == image.digest)
            #expect(Self.methods(registry).map(\.rawValue) == ["HEAD", second])
        }
    }
}
