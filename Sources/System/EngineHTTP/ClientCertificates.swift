package import LibCrypto
import Synchronization

/// The certificates that clients have presented since the process started. Only they tell when a client's access ends.
package enum ClientCertificates {
    private static let maximumCount: Int = 1024
    private static let byName = Mutex<[String: X509Certificate]>([:])

    /// For each common name, the one that expires last.
    package static var latest: [X509Certificate] { byName.withLock { Array($0.values) } }

    static func note(_ certificate: X509Certificate) {
        let name: String = certificate.subject.commonNames.first ?? ""
        byName.withLock { all in
            guard all[name]?.notAfter ?? .min < certificate.notAfter else { return }
            all[name] = certificate
            guard all.count > maximumCount else { return }
            if let oldest = all.min(by: { $0.value.notBefore < $1.value.notBefore }) { all[oldest.key] = nil }
        }
    }
}
