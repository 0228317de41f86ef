import NIOHTTP1
import SwarmCore
import SwarmModel
import Testing

@testable import RegistryClient

@Suite struct ProxyTests {
    private static func proxy(_ environment: [String: String], _ scheme: String, _ host: String) throws -> String? {
        try ProxySettings(environment: environment)
            .server(scheme: scheme, address: try #require(RegistryAddress(host)))?.description
    }

    /// The registry's name does not resolve, so only the proxy can serve it.
    private static func repository(_ environment: [String: String], insecure: Bool) throws -> Repository {
        var settings = RegistrySettings(insecure: try InsecureRegistries(insecure ? ["registry.invalid"] : []))
        settings.proxy = ProxySettings(environment: environment)
        let reference = try #require(ImageReference("registry.invalid:5000/app"))
        return try Repository(reference, credentials: nil, settings: settings)
    }

    @Test func `each scheme has its variable, and upper case comes first`() throws {
        let environment = ["HTTPS_PROXY": "http://a:1/", "https_proxy": "b:2", "HTTP_PROXY": "", "http_proxy": "c"]
        #expect(try Self.proxy(environment, "https", "r.example") == "a:1")
        #expect(try Self.proxy(environment, "http", "r.example") == "c:80")
        #expect(try Self.proxy(["HTTP_PROXY": "a:1"], "https", "r.example") == nil)
        #expect(try Self.proxy(["HTTPS_PROXY": "socks5://a"], "https", "r.example") == "a:1080")
    }

    @Test(arguments: [
        ("", "localhost:5000", true), ("", "127.8.0.1", true), ("*", "r.example", true),
        ("example.com", "example.com", true), ("Example.com", "R.example.com", true),
        ("example.com", "myexample.com", false), (".example.com", "example.com", false),
        (".example.com", "r.example.com", true), ("*.example.com", "r.example.com", true),
        ("a, r.example:443 ,b", "r.example", true), ("r.example:5000", "r.example", false),
        ("10.0.0.0/8", "10.1.2.3:5000", true), ("10.0.0.0/8", "11.1.2.3", false), ("2.3", "10.1.2.3", false),
        ("::1,10.1.2.3", "10.1.2.3:5000", true), ("10.1.2.3:80", "10.1.2.3", false),
    ])
    func `NO_PROXY exempts hosts`(list: String, host: String, isExempt: Bool) throws {
        let proxy = try Self.proxy(["HTTPS_PROXY": "p:1", "no_proxy": list], "https", host)
        #expect(proxy == (isExempt ? nil : "p:1"))
    }

    @Test(arguments: ["https://u:s3cret@p", "socks5://u:s3cret@p", "u:s3cret@p:port", "http://u:a@s3cret@"])
    func `an unusable proxy is an error that hides its password`(url: String) {
        let error = #expect(throws: SwarmError.self) { try Self.proxy(["HTTPS_PROXY": url], "https", "r.example") }
        #expect(error?.description.contains("xxxxx:xxxxx@") == true)
        #expect(error?.description.contains("s3cret") == false)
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
