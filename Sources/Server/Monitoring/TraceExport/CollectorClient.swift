import AsyncHTTPClient
import Glibc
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
    private let timeout: Duration

    init(_ settings: TraceSettings, url: CollectorURL) throws(SwarmError) {
        var request = HTTPClientRequest(url: url.text)
        request.method = .POST
        request.headers = ["User-Agent": "swarmd"]
        for (name, value) in settings.headers { request.headers.replaceOrAdd(name: name, value: value) }
        request.headers.replaceOrAdd(name: "Content-Type", value: "application/x-protobuf")
        var configuration = HTTPClient.Configuration()
        configuration.tlsConfiguration = try Self.tls(settings)
        configuration.tracing.tracer = nil
        // The headers may hold a key, which no other host must get.
        configuration.redirectConfiguration = .disallow
        configuration.connectionPool.retryConnectionEstablishment = false
        (self.request, timeout) = (request, settings.timeout)
        http = HTTPClient(eventLoopGroup: HTTPClient.defaultEventLoopGroup, configuration: configuration)
    }

    deinit { http.shutdown { _ in } }

    /// The timeout covers the whole exchange. The HTTP client's own deadline would end with the response's head.
    @Sendable func send(_ body: [UInt8]) async -> CollectorResponse {
        await withTaskGroup(of: CollectorResponse.self) { [timeout] group in
            let late = CollectorResponse.unreachable("no response within \(timeout)")
            group.addTask { await self.post(body) }
            group.addTask {
                try? await Task.sleep(for: timeout)
                return late
            }
            defer { group.cancelAll() }
            return await group.next() ?? late
        }
    }

    private func post(_ body: [UInt8]) async -> CollectorResponse {
        var request = request
        request.body = .bytes(ByteBuffer(bytes: body))
        do {
            let response = try await http.execute(request, deadline: .distantFuture)
            // The status stands even if the body is too large or is cut off.
            let answer = try? await response.body.collect(upTo: Self.answerBytesMax)
            // A date in this header gets the ordinary backoff.
            let retryAfter = response.headers.first(name: "Retry-After").flatMap { UInt32($0) }.map(Duration.seconds)
            return .answered(
                status: response.status.code, retryAfter: retryAfter, body: answer.map { Array(buffer: $0) } ?? [])
        } catch let error as NIOConnectionError {
            let cause = error.connectionErrors.first.map { Self.describe($0.error) }
            return .unreachable(cause ?? "cannot resolve \(error.host)")
        } catch { return .unreachable(Self.describe(error)) }
    }

    /// Only the system's text, such as "connection refused": NIO's description adds its own internals.
    private static func describe(_ error: any Error) -> String {
        guard let error = error as? IOError else { return "\(error)" }
        return unsafe String(cString: strerror(error.errnoCode)).lowercased()
    }

    private static func tls(_ settings: TraceSettings) throws(SwarmError) -> TLSConfiguration {
        func read<Value>(_ file: String, _ load: (String) throws -> Value) throws(SwarmError) -> Value {
            do { return try load(file) } catch {
                let message = "cannot load \(file) for the trace collector's TLS: it must be a readable PEM file"
                throw SwarmError(.invalidArgument, message, cause: "\(error)")
            }
        }
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.minimumTLSVersion = .tlsv12
        if let file = settings.caFile {
            tls.trustRoots = .certificates(try read(file, NIOSSLCertificate.fromPEMFile))
        }
        if let certificate = settings.certificateFile, let key = settings.keyFile {
            tls.certificateChain = try read(certificate, NIOSSLCertificate.fromPEMFile).map { .certificate($0) }
            tls.privateKey = .privateKey(try read(key) { try NIOSSLPrivateKey(file: $0, format: .pem) })
        } else if settings.certificateFile != nil || settings.keyFile != nil {
            throw SwarmError(.invalidArgument, "the trace collector's client certificate and key must be set together")
        }
        return tls
    }
}
