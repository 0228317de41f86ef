import AsyncHTTPClient
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization

/// How a request reaches its server.
enum RegistryRoute: Hashable, Sendable {
    case direct
    /// Through `CONNECT` or SOCKS.
    case tunnel(ProxyServer)
    /// Plain HTTP, which the proxy forwards itself. Most proxies allow `CONNECT` only to port 443.
    case forwarded(ProxyServer)

    private static let connectTimeout = TimeAmount.seconds(15)
    /// How long a peer may send nothing in the middle of a response, or accept nothing of a request.
    private static let idleTimeout = TimeAmount.seconds(60)

    /// NIO resolves host names one at a time on each event loop. With loops of their own, registry lookups that wait
    /// for a dead DNS server cannot delay the connections between nodes.
    static let eventLoops = MultiThreadedEventLoopGroup(numberOfThreads: 2)
    /// Clients keep their connections, and live as long as the process. A daemon has at most three routes.
    private static let clients = Mutex<[RegistryRoute: HTTPClient]>([:])

    init(proxy: ProxyServer?, scheme: String) {
        self = proxy.map { scheme == "http" && !$0.isSOCKS ? .forwarded($0) : .tunnel($0) } ?? .direct
    }

    var proxy: ProxyServer? {
        switch self {
        case .direct: nil
        case .tunnel(let proxy), .forwarded(let proxy): proxy
        }
    }

    func execute(
        _ request: HTTPClientRequest, to address: RegistryAddress, deadline: NIODeadline
    ) async throws -> HTTPClientResponse {
        guard case .forwarded(let proxy) = self else { return try await client.execute(request, deadline: deadline) }
        var request = request
        let target = request.url.dropFirst("http://".count).drop { $0 != "/" && $0 != "?" }
        request.url = "http://\(proxy)\(target)"
        request.headers.replaceOrAdd(name: "host", value: address.description)
        if let credentials = proxy.basicCredentials {
            request.headers.replaceOrAdd(name: "proxy-authorization", value: "Basic \(credentials)")
        }
        let response = try await client.execute(request, deadline: deadline)
        guard response.status != .proxyAuthenticationRequired else { throw HTTPClientError.proxyAuthenticationRequired }
        return response
    }

    private var client: HTTPClient {
        Self.clients.withLock { clients in
            let client = clients[self] ?? HTTPClient(eventLoopGroup: Self.eventLoops, configuration: configuration)
            clients[self] = client
            return client
        }
    }

    private var configuration: HTTPClient.Configuration {
        var configuration = HTTPClient.Configuration()
        // HTTPExchange follows redirects, because it knows which hosts may see credentials.
        configuration.redirectConfiguration = .disallow
        configuration.timeout.connect = Self.connectTimeout
        configuration.timeout.read = Self.idleTimeout
        configuration.timeout.write = Self.idleTimeout
        configuration.httpVersion = .http1Only
        // The first failure explains most, and the caller decides whether to retry.
        configuration.connectionPool.retryConnectionEstablishment = false
        switch self {
        case .direct: break
        case .tunnel(let proxy) where proxy.isSOCKS:
            configuration.proxy = .socksServer(host: proxy.host, port: proxy.port)
        case .tunnel(let proxy):
            configuration.proxy = .server(
                host: proxy.host, port: proxy.port,
                authorization: proxy.basicCredentials.map { .basic(credentials: $0) })
        case .forwarded:
            // The library can only tunnel, and this is its one hook into a connection's pipeline.
            configuration.http1_1ConnectionDebugInitializer = { channel in
                channel.eventLoop.submit {
                    let pipeline = channel.pipeline.syncOperations
                    let encoder = try pipeline.handler(type: HTTPRequestEncoder.self)
                    try pipeline.addHandler(AbsoluteFormEncoder(), position: .after(encoder))
                }
            }
        }
        return configuration
    }
}

/// Puts the whole URL into the request line, as a request to a proxy needs it (RFC 9112, section 3.2.2).
private final class AbsoluteFormEncoder: ChannelOutboundHandler {
    typealias OutboundIn = HTTPClientRequestPart
    typealias OutboundOut = HTTPClientRequestPart

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard case .head(var head) = unwrapOutboundIn(data), let host = head.headers.first(name: "host") else {
            return context.write(data, promise: promise)
        }
        head.uri = "http://\(host)\(head.uri)"
        context.write(wrapOutboundOut(.head(head)), promise: promise)
    }
}
