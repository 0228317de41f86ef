package import NIOSSL
import SwarmCore

/// A PEM file that cannot be used. Each caller words the error, because it knows which setting names the file.
package struct TLSFileError: Error {
    package let path: String
    package let cause: String
}

extension TLSConfiguration {
    /// Needs TLS 1.2, trusts the system's CAs, and presents no certificate.
    package static func client(verifies: Bool = true) -> TLSConfiguration {
        var configuration: TLSConfiguration = makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv12
        if !verifies { configuration.certificateVerification = .none }
        return configuration
    }

    /// Trusts the CAs in a file instead of the system's.
    package mutating func trust(only file: String) throws(TLSFileError) {
        trustRoots = .certificates(try TLSFileCache.shared.read(file).certificates)
    }

    package mutating func trust(also file: String) throws(TLSFileError) {
        additionalTrustRoots.append(.certificates(try TLSFileCache.shared.read(file).certificates))
    }

    package mutating func present(certificate: String, key: String) throws(TLSFileError) {
        let pair: TLSFileCache.Contents = try TLSFileCache.shared.read(certificate, key: key)
        certificateChain = pair.certificates.map { .certificate($0) }
        privateKey = pair.key.map { .privateKey($0) }
    }
}
