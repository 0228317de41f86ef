package import LibCrypto
package import SwarmCore

/// The certificate of a dashboard that was given none. Users recognize it by its fingerprint, so it is kept.
package struct SelfSignedCertificate: Sendable {
    /// Apple's systems refuse a server certificate that is valid for more than 825 days.
    private static let lifetime: Int64 = 820 * 86_400
    private static let renewalMargin: Int64 = 90 * 86_400
    private static let clockSkew: Int64 = 86_400

    package let der: [UInt8]
    /// PKCS #8.
    package let key: [UInt8]

    package init(names: [String], at now: Timestamp) throws(CryptoError) {
        let key = P256PrivateKey.generate()
        let template = X509Template(
            subject: try X509Name(commonName: "swarmd dashboard"), publicKey: key.publicKey,
            serial: X509Template.randomSerial(), notBefore: now.seconds - Self.clockSkew,
            notAfter: now.seconds + Self.lifetime, usage: .peer, dnsNames: names)
        (der, self.key) = (try template.signed(by: key).der, key.pkcs8)
    }

    /// Reads ``pem``. Nil if it is damaged, lacks one of the names, or is not valid for another 90 days.
    package init?(pem: [UInt8], names: [String], at now: Timestamp) {
        guard let blocks = try? PEMBlock.parse(pem), blocks.count == 2,
            let certificate = try? X509Certificate(der: blocks[0].bytes),
            let key = try? P256PrivateKey(pkcs8: blocks[1].bytes),
            key.publicKey.subjectPublicKeyInfo == certificate.publicKey,
            Set(names).isSubset(of: certificate.dnsNames), certificate.notBefore <= now.seconds,
            now.seconds + Self.renewalMargin < certificate.notAfter
        else { return nil }
        (der, self.key) = (certificate.der, key.pkcs8)
    }

    package var pem: [UInt8] {
        PEMBlock(PEMBlock.certificate, der).encoded + PEMBlock(PEMBlock.privateKey, key).encoded
    }

    /// The SHA-256 digest in the form that browsers and `openssl x509 -fingerprint` show.
    package var fingerprint: String {
        let hasher = SHA256()
        hasher.update(der)
        return hasher.finish().map { Hexadecimal.encode([$0]).uppercased() }.joined(separator: ":")
    }
}
