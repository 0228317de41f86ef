import AsyncHTTPClient
import NIOCore
import NIOHTTP1
import NIOPosix
import SwarmCore
import Synchronization

/// How a request reaches its server.
package enum HTTPRoute: Hashable, Sendable {
    case direct
    /// Through `CONNECT` or SOCKS.
    case tunnel(ProxyServer)
    /// Plain HTTP, which the proxy forwards itself. Most proxies allow `CONNECT` only to port 443.
    case forwarded(ProxyServer)

    /// A peer may send nothing in the middle of a response, or accept nothing of a request, for a minute.
    private static let timeout = HTTPClient.Configuration.Timeout(
        connect: .seconds(15), read: .seconds(60), write: .seconds(60))

    /// NIO resolves host names one at a time on each event loop. With loops of their own, registry lookups that wait
    /// for a dead DNS server cannot delay the connections between nodes.
    private static let eventLoops = MultiThreadedEventLoopGroup(numberOfThreads: 2)
    /// Clients keep their connections, and live as long as the process. A daemon has at most three routes.
    private static let clients = Mutex<[HTTPRoute: HTTPClient]>([:])

    /// Starts the event loops of all routes, which otherwise start with the first request.
    package static func startEventLoops() { _ = eventLoops }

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
        request.url = "http://\(proxy)\(URLParts(request.url, allowsQuery: true).target)"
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
            let client = clients[self] ?? .make(timeout: Self.timeout, route: self, eventLoops: Self.eventLoops)
            clients[self] = client
            return client
        }
    }

    func apply(to configuration: inout HTTPClient.Configuration) {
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
