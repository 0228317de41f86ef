import NIOCore
import NIOSSL
package import SwarmCore

/// A node's two TLS ends for links: version 1.3, with a certificate from both sides.
///
/// The handshake accepts any chain, because the roots to verify it with depend on the swarm that it names.
package struct LinkTLS: Sendable {
    private static let protocolName: String = "swarm-peer/1"

    private let client: NIOSSLContext
    private let server: NIOSSLContext

    /// `chain` is in DER, leaf first.
    package init(chain: [[UInt8]], privateKeyPEM: [UInt8]) throws(SwarmError) {
        do {
            var configuration: TLSConfiguration = .makeServerConfiguration(
                certificateChain: try chain.map { .certificate(try NIOSSLCertificate(bytes: $0, format: .der)) },
                privateKey: .privateKey(try NIOSSLPrivateKey(bytes: privateKeyPEM, format: .pem)))
            configuration.minimumTLSVersion = .tlsv13
            configuration.certificateVerification = .noHostnameVerification
            configuration.trustRoots = .certificates([])
            configuration.applicationProtocols = [Self.protocolName]
            configuration.shutdownTimeout = .milliseconds(500)
            (client, server) = try (NIOSSLContext(configuration: configuration), .init(configuration: configuration))
        } catch {
            throw SwarmError(.internal, "this node's certificate cannot be used for peering", cause: "\(error)")
        }
    }

    /// `onChain` gets the other side's certificates.
    func handler(isServer: Bool, onChain: @escaping ([[UInt8]]) -> Void) throws -> NIOSSLHandler {
        let verify: NIOSSLCustomVerificationCallback = { certificates, promise in
            guard let chain = try? certificates.map({ try $0.toDERBytes() }) else { return promise.succeed(.failed) }
            onChain(chain)
            promise.succeed(.certificateVerified)
        }
        return isServer
            ? NIOSSLServerHandler(context: server, customVerificationCallback: verify)
            : try NIOSSLClientHandler(context: client, serverHostname: nil, customVerificationCallback: verify)
    }
}
