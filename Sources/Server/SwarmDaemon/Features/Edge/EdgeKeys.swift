import Admission
import Edge
import LibCrypto
import SwarmCore

extension KeyPair {
    private static let maximumChainBytes: Int = 32 << 10

    /// Reads a chain and its key from PEM, and keeps no other text.
    init(chain: [UInt8], key: [UInt8]) throws(SwarmError) {
        func invalid(_ reason: String) -> SwarmError { SwarmError(.invalidArgument, "invalid certificate: \(reason)") }
        var (certificates, secret): ([X509Certificate], AuthorityKey?) = ([], nil)
        do throws(CryptoError) {
            for block in try PEMBlock.parse(chain) where block.label == PEMBlock.certificate {
                certificates.append(try X509Certificate(der: block.bytes))
            }
            for block in try PEMBlock.parse(key)
            where ["PRIVATE KEY", "EC PRIVATE KEY", "RSA PRIVATE KEY"].contains(block.label) {
                secret = try AuthorityKey(der: block.bytes)
            }
        } catch { throw invalid("\(error). Give PEM files, and a key without a passphrase") }
        guard !certificates.isEmpty else { throw invalid("there is no certificate in PEM: give it before the key") }
        guard let secret else { throw invalid("there is no private key in PEM, or it has a passphrase: remove that") }
        guard let leaf = certificates.first(where: { $0.publicKey == secret.subjectPublicKeyInfo }) else {
            throw invalid("the key belongs to another certificate")
        }
        let text: [UInt8] = ([leaf] + certificates.filter { $0 != leaf }).flatMap(\.pem)
        guard text.count <= Self.maximumChainBytes else { throw invalid("its chain is larger than 32 KiB") }
        guard !leaf.dnsNames.isEmpty else { throw invalid("it has no DNS name among its subject alternative names") }
        // Traefik also serves it for its common name, splits names at commas, and ignores dots at their end.
        var hosts: [String] = []
        for name in (leaf.dnsNames + leaf.subject.commonNames.filter { $0.contains(".") })
            .flatMap({ $0.lowercased().split(separator: ",") })
        {
            let host: String? = HostName.normalized(name.split(separator: ".").joined(separator: "."))
            if let host, !hosts.contains(host) { hosts.append(host) }
        }
        guard !hosts.isEmpty else { throw invalid("none of its names is a host name") }
        // A timestamp ends in the year 2262.
        func time(_ seconds: Int64) -> Timestamp {
            Timestamp(nanoseconds: min(max(seconds, 0), 9_000_000_000) * 1_000_000_000)
        }
        self.init(
            fingerprint: SHA256.digest(of: text), chain: String(decoding: text, as: UTF8.self),
            key: String(decoding: PEMBlock(PEMBlock.privateKey, secret.pkcs8).encoded, as: UTF8.self), hosts: hosts,
            issuer: leaf.issuer.commonNames.first ?? leaf.issuer.description, notBefore: time(leaf.notBefore),
            notAfter: time(leaf.notAfter))
    }
}

extension EdgeSettings {
    /// The default settings, with a new key for the ACME account.
    static func generate() throws(SwarmError) -> EdgeSettings {
        let key: P256PrivateKey = P256PrivateKey.generate()
        let hash: SHA256 = SHA256()
        hash.update(Array(AccountKey(key).webKey.compact.utf8))
        do {
            // Older releases of lego read no PKCS#8.
            let text: [UInt8] = PEMBlock("EC PRIVATE KEY", try AuthorityKey(key).traditionalEncoding()).encoded
            return EdgeSettings(
                accountKey: String(decoding: text, as: UTF8.self), thumbprint: Base64.urlString(hash.finish()))
        } catch { throw SwarmError(.internal, "cannot encode the key of the ACME account", cause: "\(error)") }
    }
}
