import SwarmCore
import Testing

@testable import HostSystem

@Suite struct ProxySettingsTests {
    private static func proxy(_ environment: [String: String], _ scheme: String, _ host: String) throws -> String? {
        try ProxySettings(environment: environment)
            .server(scheme: scheme, address: try #require(RegistryAddress(host)))?.description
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
}
