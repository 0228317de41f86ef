package import AsyncHTTPClient
package import NIOCore
import NIOHTTP1
import NIOPosix
package import NIOSSL

extension HTTPClient {
    /// Makes every HTTP client. The caller must shut it down.
    ///
    /// It follows no redirect, because a request's headers may hold a key that no other host must get; see
    /// ``HTTPExchange``. It tries to connect once: the first failure explains most, and the caller may retry.
    /// Requests make spans of their own unless `isTraced` is false.
    package static func make(
        tls: TLSConfiguration? = nil, timeout: Configuration.Timeout = .init(), allowsHTTP2: Bool = false,
        isTraced: Bool = true, route: HTTPRoute = .direct, eventLoops: any EventLoopGroup = defaultEventLoopGroup
    ) -> HTTPClient {
        var configuration = Configuration()
        (configuration.tlsConfiguration, configuration.timeout) = (tls, timeout)
        configuration.redirectConfiguration = .disallow
        configuration.connectionPool.retryConnectionEstablishment = false
        if !allowsHTTP2 { configuration.httpVersion = .http1Only }
        if !isTraced { configuration.tracing.tracer = nil }
        route.apply(to: &configuration)
        return HTTPClient(eventLoopGroup: eventLoops, configuration: configuration)
    }

    /// Sends a request and reads the whole response. Throws `NIOTooManyBytesError` for a body above `limit`.
    ///
    /// `headDeadline` ends with the response's head. ``Deadline`` limits a whole exchange.
    package func fetch(
        _ request: HTTPClientRequest, limit: Int, headDeadline: NIODeadline = .distantFuture
    ) async throws -> (status: UInt, body: [UInt8]) {
        let response: HTTPClientResponse = try await execute(request, deadline: headDeadline)
        return (response.status.code, Array(buffer: try await response.body.collect(upTo: limit)))
    }
}
