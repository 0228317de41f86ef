package import AsyncHTTPClient
import FoundationEssentials
import NIOCore
package import NIOHTTP1
import NIOSSL
package import SwarmCore

/// An attempt that failed, and whether another one may succeed.
package struct TransferFailure: Error {
    package var error: SwarmError
    package var mayRetry: Bool
    /// The wait that the server demands before the next attempt.
    package var retryAfter: Duration?

    package init(_ error: SwarmError, mayRetry: Bool) { (self.error, self.mayRetry) = (error, mayRetry) }
}

/// What a request carries.
package enum RequestContent: Sendable {
    /// `application/x-www-form-urlencoded`.
    case form(String)
    case document([UInt8], type: String)
    /// The bytes of a blob from its beginning, read anew each time that they must be sent.
    case blob(size: Int64, read: BlobSource)

    var type: String {
        switch self {
        case .form: "application/x-www-form-urlencoded"
        case .document(_, let type): type
        case .blob: "application/octet-stream"
        }
    }

    var body: HTTPClientRequest.Body {
        switch self {
        case .form(let text): .bytes(ByteBuffer(string: text))
        case .document(let bytes, _): .bytes(ByteBuffer(bytes: bytes))
        case .blob(let size, let read): .stream(read().map { ByteBuffer(bytes: $0) }, length: .known(size))
        }
    }
}

/// Opens a blob at its beginning.
package typealias BlobSource = @Sendable () -> AsyncThrowingStream<[UInt8], any Error>

/// Sends requests with the daemon's proxies and trusted certificates: to registries, scanners and webhooks.
package struct HTTPExchange: Sendable {
    /// How long the head of an answer may take.
    private static let headTimeout = TimeAmount.seconds(60)
    private static let redirectsMax = 5
    private static let redirects: [HTTPResponseStatus] = [
        .movedPermanently, .found, .seeOther, .temporaryRedirect, .permanentRedirect,
    ]

    private let trust: TrustStore
    private let proxy: ProxySettings
    private let registry: RegistryAddress?
    package let isInsecure: @Sendable (RegistryAddress) -> Bool

    /// `isInsecure` tells whether a server needs no trusted certificate, nor TLS at all. The certificates of a
    /// `registry` also apply to the servers that it names.
    package init(
        trust: TrustStore = TrustStore(), proxy: ProxySettings, registry: RegistryAddress? = nil,
        isInsecure: @escaping @Sendable (RegistryAddress) -> Bool = { _ in false }
    ) {
        (self.trust, self.proxy, self.registry, self.isInsecure) = (trust, proxy, registry, isInsecure)
    }

    /// Sends a request and follows where it is redirected to; another host never sees the Authorization header or a
    /// form. Nor can it ask for a login, unless the first server has handed over to it as a whole (`delegates`).
    package func send(
        _ method: HTTPMethod, _ url: String, headers: HTTPHeaders, content: RequestContent? = nil,
        delegates: Bool = false
    ) async throws(TransferFailure) -> HTTPClientResponse {
        var (current, headers) = (url, headers)
        for _ in 0...Self.redirectsMax {
            let origin = try Self.origin(of: current)
            var response = try await once(method, current, origin, headers, content)
            if !delegates, !Self.isSameOrigin(url, current) { response.headers.remove(name: "www-authenticate") }
            guard Self.redirects.contains(response.status) else { return response }
            guard let location = response.headers.first(name: "location"), location.utf8.count <= 16 << 10,
                let next = URL(string: location, relativeTo: URL(string: current))?.absoluteString
            else {
                throw TransferFailure(
                    SwarmError(.unknown, "\(Self.shown(method, current)): redirected to no valid address"),
                    mayRetry: false)
            }
            let target = try Self.origin(of: next)
            if origin.scheme == "https" && target.scheme == "http" && !isInsecure(target.address) {
                throw TransferFailure(
                    SwarmError(
                        .permissionDenied,
                        "\(Self.shown(method, current)): redirected to \(target.address) without TLS: allow it with "
                            + "--insecure-registry \(target.address) if that is intended"),
                    mayRetry: false)
            }
            if target != origin, case .form? = content {
                let text = "\(Self.shown(method, current)): a login does not follow a redirect to \(target.address)"
                throw TransferFailure(SwarmError(.permissionDenied, text), mayRetry: false)
            }
            if target != origin { headers.remove(name: "authorization") }
            current = next
        }
        throw TransferFailure(
            SwarmError(.unknown, "\(Self.shown(method, url)): more than \(Self.redirectsMax) redirects"),
            mayRetry: false)
    }

    /// Sends a request and returns a redirect like any other response.
    package func sendWithoutRedirects(
        _ method: HTTPMethod, _ url: String, headers: HTTPHeaders, content: RequestContent?
    ) async throws(TransferFailure) -> HTTPClientResponse {
        try await once(method, url, Self.origin(of: url), headers, content)
    }

    private func once(
        _ method: HTTPMethod, _ url: String, _ origin: Origin, _ headers: HTTPHeaders,
        _ content: RequestContent?
    ) async throws(TransferFailure) -> HTTPClientResponse {
        var request = HTTPClientRequest(url: url)
        request.method = method
        request.headers = headers
        request.headers.replaceOrAdd(name: "user-agent", value: "swarmd")
        if let content {
            request.headers.replaceOrAdd(name: "content-type", value: content.type)
            request.body = content.body
        }
        let route: HTTPRoute
        do {
            route = HTTPRoute(
                proxy: try proxy.server(scheme: origin.scheme, address: origin.address), scheme: origin.scheme)
            if origin.scheme == "https" {
                request.tlsConfiguration = try trust.configuration(
                    for: origin.address, namedBy: registry, verifies: !isInsecure(origin.address))
            }
        } catch {
            throw TransferFailure(error, mayRetry: false)
        }
        do {
            // The answer to a blob comes after all of it; until then only silence counts.
            var deadline = NIODeadline.now() + Self.headTimeout
            if case .blob? = content { deadline = .distantFuture }
            return try await route.execute(request, to: origin.address, deadline: deadline)
        } catch {
            let through = route.proxy.map { " through the proxy \($0)" } ?? ""
            throw FailureWords.describe(
                error, Self.shown(method, url) + through, origin.address, isRegistry: registry != nil)
        }
    }

    /// Reads a whole answer of at most `limit` bytes.
    package static func collect(
        _ response: HTTPClientResponse, limit: Int, what: String
    ) async throws(TransferFailure) -> [UInt8] {
        var bytes: [UInt8] = []
        do {
            for try await part in response.body {
                guard bytes.count + part.readableBytes <= limit else {
                    throw TransferFailure(
                        SwarmError(.resourceExhausted, "\(what): the answer is larger than \(limit) bytes"),
                        mayRetry: false)
                }
                bytes += part.readableBytesView
            }
        } catch let failure as TransferFailure {
            throw failure
        } catch {
            throw FailureWords.describe(error, what, nil)
        }
        return bytes
    }

    /// `Get "https://host/v2/"`, as Go's clients begin their errors.
    package static func shown(_ method: HTTPMethod, _ url: String) -> String {
        // What follows a question mark may be a signature that opens the blob to everybody.
        let place = url.prefix { $0 != "?" }
        return "\(method.rawValue.prefix(1))\(method.rawValue.dropFirst().lowercased()) \"\(place)\""
    }

    package static func isSameOrigin(_ first: String, _ second: String) -> Bool {
        first == second || (try? origin(of: first) == origin(of: second)) == true
    }

    /// Whether a login may be sent to the URL: with TLS, or where the operator needs none.
    package func protects(_ url: String) -> Bool {
        (try? Self.origin(of: url)).map { $0.scheme == "https" || isInsecure($0.address) } ?? false
    }

    private struct Origin: Equatable {
        var scheme: String
        var address: RegistryAddress

        private var key: String {
            "\(scheme)://\(address.host.lowercased()):\(address.port ?? (scheme == "https" ? 443 : 80))"
        }

        static func == (left: Origin, right: Origin) -> Bool { left.key == right.key }
    }

    private static func origin(of url: String) throws(TransferFailure) -> Origin {
        guard let parsed = URL(string: url), let scheme = parsed.scheme?.lowercased(),
            ["http", "https"].contains(scheme), let host = parsed.host(), var address = RegistryAddress(host)
        else {
            throw TransferFailure(
                SwarmError(.invalidArgument, "the registry names an invalid address: \(url.prefix(200))"),
                mayRetry: false)
        }
        address.port = parsed.port.flatMap { UInt16(exactly: $0) }
        return Origin(scheme: scheme, address: address)
    }
}
