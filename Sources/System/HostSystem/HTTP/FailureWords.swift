import AsyncHTTPClient
import NIOCore
import NIOPosix
import NIOSSL
import SwarmCore

/// Says why an exchange with a server failed, in words that tell what to do.
package enum FailureWords {
    /// `what` is the beginning of the message, such as `Get "https://host/v2/"`.
    package static func describe(
        _ error: any Error, _ what: String, _ address: RegistryAddress?, isRegistry: Bool = true
    ) -> TransferFailure {
        let server = isRegistry ? "the registry" : "the server"
        switch error {
        case let failure as TransferFailure: return failure
        case let error as SwarmError: return TransferFailure(error, mayRetry: false)
        case is CancellationError:
            return TransferFailure(SwarmError(.unavailable, "\(what): cancelled"), mayRetry: false)
        case let error as HTTPClientError: return describe(error, what, address, server)
        case let error as NIOConnectionError: return describe(error, what)
        case let error as NIOSSLError: return tls(error, what, address, isRegistry)
        case let error as NIOSSLExtraError where error == .failedToValidateHostname:
            let name = address.map { "\($0.host)" } ?? "this host"
            return TransferFailure(
                SwarmError(
                    .permissionDenied, "\(what): tls: \(server)'s certificate is not valid for \(name)"),
                mayRetry: false)
        case let error as BoringSSLError:
            return tls(.handshakeFailed(error), what, address, isRegistry)
        default:
            return TransferFailure(SwarmError(.unavailable, "\(what): \(error)"), mayRetry: true)
        }
    }

    private static func describe(
        _ error: HTTPClientError, _ what: String, _ address: RegistryAddress?, _ server: String
    ) -> TransferFailure {
        switch error {
        case .connectTimeout, .getConnectionFromPoolTimeout:
            let host = address?.description ?? server
            return TransferFailure(
                SwarmError(.unavailable, "\(what): no connection to \(host): timed out"), mayRetry: true)
        case .readTimeout, .deadlineExceeded, .writeTimeout:
            return TransferFailure(
                SwarmError(.deadlineExceeded, "\(what): \(server) stopped answering: timed out"), mayRetry: true)
        case .tlsHandshakeTimeout:
            return TransferFailure(SwarmError(.unavailable, "\(what): TLS handshake timed out"), mayRetry: true)
        case .remoteConnectionClosed:
            return TransferFailure(
                SwarmError(.unavailable, "\(what): \(server) closed the connection: unexpected EOF"),
                mayRetry: true)
        case .proxyAuthenticationRequired:
            let text = "Proxy Authentication Required: check the user and password in the proxy's URL"
            return TransferFailure(SwarmError(.unavailable, "\(what): \(text)"), mayRetry: false)
        case .invalidProxyResponse, .httpProxyHandshakeTimeout:
            let text = "the proxy did not open a tunnel: check that it allows this host, or add the host to NO_PROXY"
            return TransferFailure(SwarmError(.unavailable, "\(what): \(text)"), mayRetry: true)
        case .cancelled:
            return TransferFailure(SwarmError(.unavailable, "\(what): cancelled"), mayRetry: false)
        default:
            return TransferFailure(SwarmError(.unavailable, "\(what): \(error)"), mayRetry: true)
        }
    }

    private static func describe(_ error: NIOConnectionError, _ what: String) -> TransferFailure {
        guard let first = error.connectionErrors.first?.error else {
            return TransferFailure(
                SwarmError(.unavailable, "\(what): lookup \(error.host): no such host"), mayRetry: true)
        }
        let target = "\(error.host):\(error.port)"
        let reason = first is ChannelError ? "timed out" : "\(first)"
        return TransferFailure(
            SwarmError(.unavailable, "\(what): dial tcp \(target): connect: \(reason)"), mayRetry: true)
    }

    private static func tls(
        _ error: NIOSSLError, _ what: String, _ address: RegistryAddress?, _ isRegistry: Bool
    ) -> TransferFailure {
        let host = address?.description ?? "HOST"
        let folder = "\(TrustStore.defaultDirectories[0])/\(host)/"
        let message =
            switch TLSFailure(error) {
            case .untrusted:
                "tls: certificate signed by unknown authority: put the authority's certificate into \(folder)ca.crt"
                    + (isRegistry ? ", or allow the registry with --insecure-registry \(host)" : "")
                    + ". An expired certificate, or a wrong clock, fails in the same way"
            case .plainHTTP:
                "http: server gave HTTP response to HTTPS client"
                    + (isRegistry ? ": allow it with --insecure-registry \(host) if that is intended" : "")
            case .clientCertificate:
                "tls: the \(isRegistry ? "registry" : "server") asks for a client certificate: put client.cert and "
                    + "client.key into \(folder)"
            default: "tls: \(error)"
            }
        return TransferFailure(SwarmError(.unavailable, "\(what): \(message)"), mayRetry: false)
    }
}
