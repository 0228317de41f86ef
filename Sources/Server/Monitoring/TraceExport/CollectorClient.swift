import AsyncHTTPClient
import Glibc
import HostSystem
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import SwarmCore

/// Posts encoded spans to an OTLP/HTTP collector.
final class CollectorClient: Sendable {
    private static let answerBytesMax = 64 << 10

    private let http: HTTPClient
    private let request: HTTPClientRequest
    private let settings: TraceSettings
    private var timeout: Duration { settings.timeout }

    init(_ settings: TraceSettings, url: CollectorURL) throws(SwarmError) {
        var request = HTTPClientRequest(url: url.text)
        request.method = .POST
        request.headers = ["User-Agent": "swarmd"]
        for (name, value) in settings.headers { request.headers.replaceOrAdd(name: name, value: value) }
        request.headers.replaceOrAdd(name: "Content-Type", value: "application/x-protobuf")
        (self.request, self.settings) = (request, settings)
        http = .make(tls: try Self.tls(settings), allowsHTTP2: true, isTraced: false)
    }

    deinit { http.shutdown { _ in } }

    /// The timeout covers the whole exchange. The HTTP client's own deadline would end with the response's head.
    @Sendable func send(_ body: [UInt8]) async -> CollectorResponse {
        await Deadline.value(within: timeout) { await self.post(body) } ?? .unreachable("no response within \(timeout)")
    }

    private func post(_ body: [UInt8]) async -> CollectorResponse {
        var request = request
        request.body = .bytes(ByteBuffer(bytes: body))
        do {
            if settings.caFile != nil || settings.keyFile != nil { request.tlsConfiguration = try Self.tls(settings) }
            let response = try await http.execute(request, deadline: .distantFuture)
            // The status stands even if the body is too large or is cut off.
            let answer = try? await response.body.collect(upTo: Self.answerBytesMax)
            // A date in this header gets the ordinary backoff.
            let retryAfter = response.headers.first(name: "Retry-After").flatMap { UInt32($0) }.map(Duration.seconds)
            return .answered(
                status: response.status.code, retryAfter: retryAfter, body: answer.map { Array(buffer: $0) } ?? [])
        } catch let error as NIOConnectionError {
            let cause = error.connectionErrors.first.map { "\($0.error)" }
            return .unreachable(cause ?? "cannot resolve \(error.host)")
        } catch { return .unreachable("\(error)") }
    }

    private static func tls(_ settings: TraceSettings) throws(SwarmError) -> TLSConfiguration {
        var tls = TLSConfiguration.client()
        do {
            if let file = settings.caFile { try tls.trust(only: file) }
            if let certificate = settings.certificateFile, let key = settings.keyFile {
                try tls.present(certificate: certificate, key: key)
            }
        } catch {
            let message = "cannot load \(error.path) for the trace collector's TLS: it must be a readable PEM file"
            throw SwarmError(.invalidArgument, message, cause: error.cause)
        }
        guard (settings.certificateFile == nil) == (settings.keyFile == nil) else {
            throw SwarmError(.invalidArgument, "the trace collector's client certificate and key must be set together")
        }
        return tls
    }
}
