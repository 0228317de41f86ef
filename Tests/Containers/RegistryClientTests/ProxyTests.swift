import HostSystem
import NIOHTTP1
import SwarmCore
import SwarmModel
import Testing

@testable import RegistryClient

@Suite struct ProxyTests {
    /// The registry's name does not resolve, so only the proxy can serve it.
    private static func repository(_ environment: [String: String], insecure: Bool) throws -> Repository {
        var settings = RegistrySettings(insecure: try InsecureRegistries(insecure ? ["registry.invalid"] : []))
        settings.proxy = ProxySettings(environment: environment)
        let reference = try #require(ImageReference("registry.invalid:5000/app"))
        return try Repository(reference, credentials: nil, settings: settings)
    }

    @Test func `HTTPS is tunneled, with the credentials for the proxy only`() async throws {
        let answer: FakeRegistry.Answer = { _ in .init(status: .proxyAuthenticationRequired) }
        try await FakeRegistry.with(answer) { proxy in
            let repository = try Self.repository(["HTTPS_PROXY": "http://u:s3cret%40@\(proxy.host)"], insecure: false)
            let error = await #expect(throws: SwarmError.self) { try await repository.resolve() }
            #expect(error?.description.contains("through the proxy \(proxy.host): Proxy Authentication") == true)
            #expect(error?.description.contains("s3cret") == false)
            let request = try #require(proxy.requests.first)
            #expect(request.method == .CONNECT && request.path == "registry.invalid:5000")
            #expect(request.header("proxy-authorization") == "Basic dTpzM2NyZXRA")
        }
    }

    @Test func `plain HTTP works through a proxy that denies CONNECT`() async throws {
        let image = FakeImage(layerBytes: 1000)
        let origin = "http://registry.invalid:5000"
        let answer: FakeRegistry.Answer = { request in
            guard request.path.hasPrefix(origin), request.header("proxy-authorization") == "Basic dTpw" else {
                return .init(status: .forbidden)
            }
            var forwarded = request
            forwarded.path.removeFirst(origin.count)
            return image.reply(forwarded)
        }
        try await FakeRegistry.with(answer) { proxy in
            let url = "http://u:p@\(proxy.host)"
            let repository = try Self.repository(["HTTP_PROXY": url, "HTTPS_PROXY": url], insecure: true)
            #expect(try await repository.resolve().digest == image.digest)
            #expect(try await repository.fetch(image.layer, limit: 1000) == image.blobs[image.layer.digest])
        }
    }
}
