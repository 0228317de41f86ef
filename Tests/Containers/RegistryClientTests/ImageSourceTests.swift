import Logging
import NIOHTTP1
import SwarmCore
import SwarmModel
import Testing

@testable import RegistryClient

/// Mirrors, and the node's own credentials.
@Suite struct ImageSourceTests {
    private static let image = FakeImage(layerBytes: 1000)
    private static let open: FakeRegistry.Answer = { image.reply($0) }
    private static let protected: FakeRegistry.Answer = { request in
        guard request.header("authorization") != "Basic dTpw" else { return image.reply(request) }
        return .init(status: .unauthorized, headers: [("www-authenticate", "Basic realm=\"test\"")])
    }
    private static let helper = #"echo "$(cat)" >>"$HOME/log"; echo '{"Username":"u","Secret":"p"}'"#

    private func pull(
        from registry: FakeRegistry, password: String? = nil, mirrors: [String] = [], node: HelperFixture? = nil
    ) async throws {
        var settings = RegistrySettings()
        settings.mirrors = try mirrors.map { try RegistryMirror("\(registry.host)=\($0)") }
        settings.logins = node.map {
            NodeLogins(path: $0.configuration, environment: $0.environment, logger: Logger(label: "test"))
        }
        let source = ImageSource(
            try #require(ImageReference("\(registry.host)/app")),
            credentials: password.map { RegistryCredentials(username: "u", password: $0) }, settings: settings)
        let layer = try await source.read { repository throws(SwarmError) in
            _ = try await repository.resolve()
            return try await repository.fetch(Self.image.layer, limit: 1000)
        }
        #expect(layer == Self.image.blobs[Self.image.layer.digest])
        withExtendedLifetime(node) {}
    }

    @Test(arguments: [
        ("https://m.example", "docker.io", "https://m.example/"),
        ("ghcr.io=HTTP://m.example:5000/a/b/", "ghcr.io", "http://m.example:5000/a/b/"),
        ("index.docker.io=https://m.example/", "docker.io", "https://m.example/"),
    ])
    func `a mirror is a URL with an optional registry`(text: String, registry: String, url: String) throws {
        let mirror = try RegistryMirror(text)
        #expect(mirror.registry == registry && mirror.url == url)
    }

    @Test(arguments: ["m.example", "ftp://m", "https://m?a", "https://m:70000", "x=https://m", "https://u:s3cret@m"])
    func `an invalid mirror is rejected`(text: String) {
        let error = #expect(throws: SwarmError.self) { try RegistryMirror(text) }
        #expect(error?.message.contains("s3cret") == false)
    }

    @Test func `a mirror that has the image spares the registry`() async throws {
        let prefixed: FakeRegistry.Answer = { request in
            var inner = request
            inner.path = String(request.path.dropFirst("/cache".count))
            return Self.image.reply(inner)
        }
        try await FakeRegistry.with(Self.open) { registry in
            try await FakeRegistry.with(prefixed) { mirror in
                try await pull(from: registry, mirrors: ["http://127.0.0.1:1", "http://\(mirror.host)/cache"])
                #expect(registry.requests.isEmpty)
            }
        }
    }

    @Test func `the registry is used when a mirror lacks a layer`() async throws {
        let incomplete: FakeRegistry.Answer = { $0.path.contains("/blobs/") ? .init(status: .notFound) : Self.open($0) }
        try await FakeRegistry.with(Self.open) { registry in
            try await FakeRegistry.with(incomplete) { mirror in
                try await pull(from: registry, mirrors: ["http://\(mirror.host)"])
                #expect(mirror.requests.last?.path.contains("/blobs/") == true)
            }
        }
    }

    @Test func `a mirror gets the node's login and never the user's`() async throws {
        try await FakeRegistry.with(Self.protected) { registry in
            try await FakeRegistry.with(Self.protected) { mirror in
                let mirrors = ["http://\(mirror.host)"]
                let node = try HelperFixture(script: Self.helper)
                try await pull(from: registry, password: "p", mirrors: mirrors)
                #expect(mirror.requests.allSatisfy { $0.header("authorization") == nil })
                try await pull(from: registry, mirrors: mirrors, node: node)
                #expect(node.log == mirror.host + "\n")
                let error = await #expect(throws: SwarmError.self) { try await pull(from: registry, mirrors: mirrors) }
                #expect(error?.cause?.hasPrefix("mirror http://\(mirror.host)/: pull access denied") == true)
            }
        }
    }

    @Test(arguments: [("p", 0), ("expired", 1), (nil, 1)])
    func `the node's helper runs unless the task's credentials work`(password: String?, runs: Int) async throws {
        let node = try HelperFixture(script: Self.helper)
        try await FakeRegistry.with(Self.protected) { registry in
            try await pull(from: registry, password: password, node: node)
            #expect(node.log == String(repeating: registry.host + "\n", count: runs))
        }
    }

    @Test func `a public image is pulled although the node's login is rejected`() async throws {
        let answer: FakeRegistry.Answer = { request in
            guard request.path == "/v2/" || request.header("authorization") != nil else { return Self.open(request) }
            return Self.protected(request)
        }
        let node = try HelperFixture(script: #"echo '{"Username":"u","Secret":"old"}'"#)
        try await FakeRegistry.with(answer) { try await pull(from: $0, node: node) }
    }
}
