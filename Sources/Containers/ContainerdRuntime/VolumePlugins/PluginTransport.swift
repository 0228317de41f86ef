import AsyncHTTPClient
import FoundationEssentials
import HostSystem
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
        let client = HTTPClient.make(
            tls: try address.tls.map(Self.configuration), timeout: .init(connect: .seconds(2), read: .minutes(2)))
        let result: Result<(status: Int, body: [UInt8]), any Error>
        do {
            let response = try await client.fetch(
                request, limit: Self.responseBytesMax, headDeadline: .now() + TimeAmount(timeout))
            result = .success((Int(response.status), response.body))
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

    private static func configuration(_ files: PluginAddress.TLS) throws(SwarmError) -> TLSConfiguration {
        var tls = TLSConfiguration.client(verifies: files.skipsVerification != true)
        if let authority = files.authority, !authority.isEmpty {
            do { try tls.trust(only: authority) } catch {
                guard !SystemFile.names(in: authority).isEmpty else {
                    throw SwarmError(.failedPrecondition, "failed to read \(authority): \(error.cause)")
                }
                // The TLS library searches a directory by itself.
                tls.trustRoots = .file(authority)
            }
        }
        if let certificate = files.certificate, let key = files.key, !certificate.isEmpty {
            do { try tls.present(certificate: certificate, key: key) } catch {
                throw SwarmError(.failedPrecondition, "failed to read \(certificate) or \(key): \(error.cause)")
            }
        }
        return tls
    }
}
