import CDashboard
import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import SwarmCore
import Testing

@testable import Dashboard

@Suite struct DashboardSiteTests {
    /// The API answers with `status`, and with the credentials that it got in the header `Seen`.
    private func ask(
        _ uri: String, _ headers: [String: String] = [:], method: HTTPMethod = .GET, usesTLS: Bool = false,
        status: HTTPResponseStatus = .accepted
    ) async -> Response {
        let site = DashboardSite(
            files: ["index.html": "<p>", "app.js": "1"], usesTLS: usesTLS,
            publicOrigin: SiteOrigin("https://swarm.example"))
        let all = headers.merging(["Host": "127.0.0.1:9000"]) { given, _ in given }
        let head = HTTPRequestHead(version: .http1_1, method: method, uri: uri, headers: HTTPHeaders(Array(all)))
        return await site.respond(to: head) { head in
            Response(status, headers: ["Seen": head.headers["authorization"].joined(separator: ",")])
        }
    }

    @Test func `every file in Page is embedded, byte for byte`() throws {
        var (embedded, index): ([String: [UInt8]], Int32) = ([:], 0)
        while let name = dashboard_file_name(index), let text = dashboard_file_text(index) {
            embedded[String(cString: name)] = Array(String(cString: text).utf8)
            index += 1
        }
        let root = #filePath.split(separator: "/", omittingEmptySubsequences: false).dropLast(4).joined(separator: "/")
        let folder = root + "/Sources/Server/CDashboard/Page/"
        let names = try FileManager.default.contentsOfDirectory(atPath: folder).sorted()
        #expect(embedded.keys.sorted() == names && names.contains("index.html"), "list them in CDashboard/files.c")
        let differing = names.filter {
            embedded[$0] != FileManager.default.contents(atPath: folder + $0).map(Array.init)
        }
        #expect(differing == [])
    }

    @Test func `files have a type and a tag, and can only be read`() async throws {
        let (page, script) = (await ask("/?x=1", ["Sec-Fetch-Site": "cross-site"]), await ask("/app.js"))
        #expect(page.headers["content-type"] == ["text/html; charset=utf-8"])
        #expect(script.headers["content-type"] == ["text/javascript; charset=utf-8"])
        let tag = try #require(script.headers.first(name: "etag"))
        #expect(await ask("/app.js", ["If-None-Match": "W/" + tag]).status == .notModified)
        #expect(await ask("/", ["If-None-Match": tag]).status == .ok)
        #expect(await ask("/", method: .POST).status == .methodNotAllowed)
    }

    @Test func `a library is whole or empty, and only its two files are served`() async throws {
        let share = FileManager.default.temporaryDirectory.path + "/libraries-\(UInt64.random(in: 0...UInt64.max))"
        defer { try? FileManager.default.removeItem(atPath: share) }
        func write(_ text: String, _ folder: String, _ name: String) throws {
            try FileManager.default.createDirectory(atPath: share + folder, withIntermediateDirectories: true)
            try text.write(toFile: share + folder + name, atomically: false, encoding: .utf8)
        }
        try write("1", "/javascript/codemirror/lib/", "codemirror.js")
        try write("2 // end", "/nodejs/xterm/lib/ui/", "a.js")
        try write("3", "/nodejs/xterm/lib/ui/", "a.test.js")
        var expected = ["codemirror.js": "", "codemirror.css": "", "xterm.js": "", "xterm.css": ""]
        #expect(PageLibraries.files(in: share) == expected)
        try write("4", "/nodejs/xterm/css/", "xterm.css")
        expected["xterm.js"] = "export default {\n\"/xterm/lib/ui/a.js\"(module, exports, require) {\n2 // end\n},\n};"
        expected["xterm.css"] = "4"
        #expect(PageLibraries.files(in: share) == expected)
        #expect(await ask("/codemirror.js").headers["content-type"] == ["text/javascript; charset=utf-8"])
        #expect(await ask("/codemirror/lib/codemirror.js").status == .accepted)
    }

    @Test func `answers of the API are neither cached nor run`() async {
        let answer = await ask("/../app.js")
        #expect(answer.status == .accepted && answer.headers["cache-control"] == ["no-store"])
        #expect(answer.headers["content-security-policy"] == ["sandbox"])
    }

    private static let requests: [([String: String], UInt)] = [
        (["Origin": "http://127.0.0.1:9000", "Sec-Fetch-Site": "same-origin"], 202),
        (["Host": "[::1]:9000", "Origin": "http://[::1]:9000"], 202),
        (["Host": "LocalHost:1234", "Origin": "http://localhost:1234"], 202),
        (["Origin": "https://swarm.example"], 202),
        (["Host": "swarm.example", "Origin": "https://swarm.example"], 202),
        (["Origin": "http://127.0.0.1:8080"], 403),
        (["Origin": "http://swarm.example"], 403),
        (["Origin": "null"], 403),
        (["Sec-Fetch-Site": "same-site"], 403),
        (["Host": "rebound.example:9000", "Origin": "http://rebound.example:9000"], 403),
        (["Host": "127.0.0.1.rebound.example"], 403),
        (["Host": "<b>"], 400),
    ]

    @Test(arguments: requests)
    func `only the page's own origin reaches the API`(headers: [String: String], status: UInt) async {
        #expect(await ask("/services", headers).status.code == status)
    }

    @Test func `with TLS any name is served, but only to its own pages`() async {
        let own = await ask("/services", ["Host": "node1", "Origin": "https://node1"], usesTLS: true)
        let plain = await ask("/services", ["Host": "node1", "Origin": "http://node1"], usesTLS: true)
        #expect(own.status == .accepted && plain.status == .forbidden)
    }

    @Test func `a WebSocket's token travels as a subprotocol and is not sent back`() async {
        let answer = await ask("/ws", ["Sec-WebSocket-Protocol": "swarmd, bearer.abc"], status: .switchingProtocols)
        #expect(answer.headers["seen"] == ["Bearer abc"] && answer.headers["sec-websocket-protocol"] == ["swarmd"])
    }

    @Test(arguments: [
        "", "ftp://a", "https://", "https://a/b", "https://a:0", "https://a:70000", "https://u@a", "http://[x]",
    ])
    func `an origin has only a scheme, a host and a port`(text: String) { #expect(SiteOrigin(text) == nil) }

    @Test func `a self-signed certificate is kept until it nears its end or lacks a name`() throws {
        let (now, day) = (FakeSwarm.start, Duration.seconds(86_400))
        let made = try SelfSignedCertificate(names: ["node1"], at: now)
        #expect(made.fingerprint.split(separator: ":").count == 32)
        let kept = SelfSignedCertificate(pem: made.pem, names: ["node1"], at: now + day * 700)
        #expect(kept?.fingerprint == made.fingerprint)
        #expect(SelfSignedCertificate(pem: made.pem, names: ["node1"], at: now + day * 750) == nil)
        #expect(SelfSignedCertificate(pem: made.pem, names: ["node2"], at: now) == nil)
        #expect(SelfSignedCertificate(pem: Array(made.pem.dropLast(60)), names: ["node1"], at: now) == nil)
    }
}
