package import NIOSSL
import SwarmCore

/// Why a TLS connection failed.
package enum TLSFailure: String, Sendable {
    case untrusted = "certificate signed by unknown authority, or not valid at this time"
    case plainHTTP = "the other side does not use TLS on this port"
    case clientCertificate = "the other side refused our certificate, or requires one"
    case oldVersion = "the other side offers no accepted TLS version: 1.2 is the oldest"
    case closed = "the connection was lost"
    case unreadableFile = "the certificate or key is not valid PEM"
    case other = "the TLS handshake failed"

    /// BoringSSL's reason codes. The library gives them only inside its description.
    private static let reasons: KeyValuePairs<String, TLSFailure> = [
        "CERTIFICATE_VERIFY_FAILED": .untrusted, "WRONG_VERSION_NUMBER": .plainHTTP, "HTTP_REQUEST": .plainHTTP,
        "CERTIFICATE_REQUIRED": .clientCertificate, "BAD_CERTIFICATE": .clientCertificate,
        "UNKNOWN_CA": .clientCertificate, "UNSUPPORTED_PROTOCOL": .oldVersion, "PROTOCOL_VERSION": .oldVersion,
    ]

    package init(_ error: NIOSSLError) {
        switch error {
        case .uncleanShutdown, .shutdownFailed, .writeDuringTLSShutdown: self = .closed
        case .failedToLoadCertificate, .failedToLoadPrivateKey: self = .unreadableFile
        default: self = Self.reasons.first { Self.reason(of: error).hasSuffix($0.key) }?.value ?? .other
        }
    }

    fileprivate static func reason(of error: NIOSSLError) -> Substring {
        let text: String = String(describing: error)
        guard let start = text.firstRange(of: "OPENSSL_internal:")?.upperBound else { return "" }
        return text[start...].prefix { $0.isUppercase || $0.isNumber || $0 == "_" }
    }
}

extension NIOSSLError: PlainError {
    package var plainText: String {
        let (failure, reason) = (TLSFailure(self), TLSFailure.reason(of: self))
        guard failure == .other, !reason.isEmpty else { return failure.rawValue }
        return "\(failure.rawValue): \(reason.lowercased().replacing("_", with: " "))"
    }
}

extension BoringSSLError: PlainError {
    package var plainText: String { NIOSSLError.handshakeFailed(self).plainText }
}

extension NIOSSLExtraError: PlainError {
    package var plainText: String {
        self == .failedToValidateHostname ? "the certificate is for another host name" : TLSFailure.other.rawValue
    }
}
