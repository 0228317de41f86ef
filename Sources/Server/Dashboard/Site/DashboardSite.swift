package import EngineHTTP
import LibCrypto
import NIOCore
package import NIOHTTP1

/// Serves the page's files, and lets only the page and programs other than browsers through to the API.
///
/// The page holds its token itself and sends it with each request. There are no cookies, so another site has no
/// credential that a browser would add for it. The checks of `Host` and `Origin` are a second barrier.
package struct DashboardSite: Frontend {
    /// For every response of the listener.
    package static let headers: [(String, String)] = [
        ("Content-Security-Policy", policy.joined(separator: "; ")), ("X-Content-Type-Options", "nosniff"),
        ("X-Frame-Options", "DENY"), ("Referrer-Policy", "no-referrer"),
        ("Cross-Origin-Opener-Policy", "same-origin"), ("Cross-Origin-Resource-Policy", "same-origin"),
    ]

    private static let policy: [String] = [
        "default-src 'none'", "script-src 'self'", "style-src 'self'", "img-src 'self' data:", "connect-src 'self'",
        "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'", "require-trusted-types-for 'script'",
        "trusted-types 'none'",
    ]
    private static let contentTypes: [Substring: String] = [
        "html": "text/html", "js": "text/javascript", "css": "text/css", "svg": "image/svg+xml",
        "json": "application/json",
    ]
    /// A browser cannot set headers on a WebSocket, so the page offers this subprotocol and `bearer.TOKEN`.
    private static let subprotocol = "swarmd"
    private static let tokenPrefix = "bearer."

    private struct File: Sendable {
        var content: ByteBuffer
        var type: String
        var tag: String
    }

    private var files: [String: File] = [:]
    private let usesTLS: Bool
    private let publicOrigin: SiteOrigin?

    /// `files` has the texts by name. `publicOrigin` is where users reach the listener, such as through a proxy.
    package init(files: [String: String], usesTLS: Bool, publicOrigin: SiteOrigin?) {
        (self.usesTLS, self.publicOrigin) = (usesTLS, publicOrigin)
        for (name, text) in files.merging(PageLibraries.files(), uniquingKeysWith: { own, _ in own }) {
            let type = Self.contentTypes[name.split(separator: ".").last ?? ""] ?? "text/plain"
            self.files["/" + name] = File(
                content: ByteBuffer(string: text), type: type + "; charset=utf-8",
                tag: "\"\(SHA256.digest(of: Array(text.utf8)).suffix(32))\"")
        }
        self.files["/"] = self.files["/index.html"]
    }

    package func respond(to head: HTTPRequestHead, api: (HTTPRequestHead) async -> Response) async -> Response {
        let hosts = head.headers["host"]
        guard hosts.count == 1, let own = SiteOrigin(usesTLS: usesTLS, authority: hosts[0][...]) else {
            return .error(.badRequest, "a request needs one valid Host header")
        }
        // Another site's name can be made to resolve to this machine. Under TLS the certificate exposes that.
        guard usesTLS || own.isAddress || own.isLoopback || own.host == publicOrigin?.host else {
            return .error(
                .forbidden,
                "the dashboard is not served under the name \(own.host): use localhost or an address, or give swarmd "
                    + "the name with --dashboard-url")
        }
        if let file = files[String(head.uri.prefix { $0 != "?" })] { return Self.serve(file, head) }
        guard isFromPageOrProgram(head.headers, own) else {
            return .error(
                .forbidden,
                "requests from other web pages are refused: if a proxy serves the dashboard, give swarmd its address "
                    + "with --dashboard-url")
        }
        var head = head
        let offered = head.headers[canonicalForm: "sec-websocket-protocol"]
        for name in offered where name.hasPrefix(Self.tokenPrefix) {
            head.headers.add(name: "Authorization", value: "Bearer " + name.dropFirst(Self.tokenPrefix.count))
        }
        head.headers.remove(name: "sec-websocket-protocol")
        var response = await api(head)
        if response.status == .switchingProtocols, offered.contains(Self.subprotocol[...]) {
            response.headers.replaceOrAdd(name: "Sec-WebSocket-Protocol", value: Self.subprotocol)
        }
        // Answers hold users' text and files. A browser must neither keep them nor run them as a page of this origin.
        response.headers.replaceOrAdd(name: "Cache-Control", value: "no-store")
        response.headers.add(name: "Content-Security-Policy", value: "sandbox")
        return response
    }

    private func isFromPageOrProgram(_ headers: HTTPHeaders, _ own: SiteOrigin) -> Bool {
        headers["sec-fetch-site"].allSatisfy { $0 == "same-origin" || $0 == "none" }
            && headers["origin"].allSatisfy { text in SiteOrigin(text).map { $0 == own || $0 == publicOrigin } == true }
    }

    private static func serve(_ file: File, _ head: HTTPRequestHead) -> Response {
        guard head.method == .GET || head.method == .HEAD else {
            var response = Response.error(.methodNotAllowed, "the dashboard's files can only be read")
            response.headers.add(name: "Allow", value: "GET, HEAD")
            return response
        }
        // The browser asks each time, so an upgrade of the daemon shows at the next reload.
        var headers: HTTPHeaders = ["ETag": file.tag, "Cache-Control": "no-cache"]
        // A proxy that compresses the file puts `W/` before the tag.
        if head.headers["if-none-match"].contains(where: { $0.contains(file.tag) }) {
            return Response(.notModified, headers: headers)
        }
        headers.add(name: "Content-Type", value: file.type)
        return Response(.ok, headers: headers, body: .bytes(file.content))
    }
}
