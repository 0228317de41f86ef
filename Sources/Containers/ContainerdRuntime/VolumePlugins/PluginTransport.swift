import AsyncHTTPClient
import FoundationEssentials
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
package import SwarmCore

/// Carries one call of Docker's plugin protocol.
package protocol PluginTransport: Sendable {
    /// Fails with `.unavailable` if the request was not sent, and with `.deadlineExceeded` if it got no response.
    func post(
        _ method: String, body: [UInt8], to address: PluginAddress, timeout: Duration
    ) async throws(SwarmError) -> (status: Int, body: [UInt8])
}

package struct HTTPPluginTransport: PluginTransport {
    private static let responseBytesMax = 16 << 20
    private static let mediaType = "application/vnd.docker.plugins.v1.2+json"

    package init() {}

    package func post(
        _ method: String, body: [UInt8], to address: PluginAddress, timeout: Duration
    ) async throws(SwarmError) -> (status: Int, body: [UInt8]) {
        var request =
            switch address.endpoint {
            case .socket(let path):
                HTTPClientRequest(url: URL(httpURLWithSocketPath: path, uri: "/" + method)?.absoluteString ?? "")
            case .url(let base): HTTPClientRequest(url: base + "/" + method)
            }
        request.method = .POST
        request.headers = ["Accept": Self.mediaType, "Content-Type": Self.mediaType]
        if case .socket = address.endpoint { request.headers.add(name: "Host", value: "plugin") }
        request.body = .bytes(body)
        // A client for each call: calls are rare, and a pooled connection would be dead after a plugin's restart.
        let client = HTTPClient(
            eventLoopGroup: MultiThreadedEventLoopGroup.singleton, configuration: try Self.configuration(address.tls))
        let result: Result<(status: Int, body: [UInt8]), any Error>
        do {
            let response = try await client.execute(request, timeout: TimeAmount(timeout))
            let bytes = try await response.body.collect(upTo: Self.responseBytesMax)
            result = .success((Int(response.status.code), Array(bytes.readableBytesView)))
        } catch {
            result = .failure(error)
        }
        try? await client.shutdown()
        return try result.mapError(Self.translate).get()
    }

    private static func translate(_ error: any Error) -> SwarmError {
        if let error = error as? IOError, [ENOENT, ECONNREFUSED].contains(error.errnoCode) {
            return SwarmError(.unavailable, "\(error)")
        }
        let isUnsent = error is NIOConnectionError || error as? HTTPClientError == .connectTimeout
        return SwarmError(isUnsent ? .unavailable : .deadlineExceeded, "\(error)")
    }

    private static func configuration(_ files: PluginAddress.TLS?) throws(SwarmError) -> HTTPClient.Configuration {
        var configuration = HTTPClient.Configuration(
            redirectConfiguration: .disallow, timeout: .init(connect: .seconds(2), read: .minutes(2)))
        configuration.httpVersion = .http1Only
        configuration.connectionPool.retryConnectionEstablishment = false
        guard let files else { return configuration }
        var tls = TLSConfiguration.makeClientConfiguration()
        if let authority = files.authority, !authority.isEmpty { tls.trustRoots = .file(authority) }
        if files.skipsVerification == true { tls.certificateVerification = .none }
        if let certificate = files.certificate, let key = files.key, !certificate.isEmpty {
            do {
                tls.certificateChain = try NIOSSLCertificate.fromPEMFile(certificate).map { .certificate($0) }
                tls.privateKey = .privateKey(try NIOSSLPrivateKey(file: key, format: .pem))
            } catch {
                throw SwarmError(.failedPrecondition, "failed to read \(certificate) or \(key): \(error)")
            }
        }
        configuration.tlsConfiguration = tls
        return configuration
    }
}
