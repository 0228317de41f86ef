import APITypes
import ClusterSecurity
import DockerAPI
import LibCrypto
import Store
import SwarmCore
import SwarmModel

/// The roots and token keys of services. They are not the nodes' root, so no task can pass for a node.
///
/// The next keys are published from the moment that the current ones begin to sign. So a rotation surprises no
/// verifier, and a backup from before it already trusts what is signed after it.
struct IdentityKeys: ResourcePayload, Equatable {
    static let kind: String = ServiceIdentity.keysKind
    static let name: String = "swarm"
    static let maximumRetired: Int = 8

    /// All in DER.
    struct Generation: Codable, Sendable, Equatable, CustomStringConvertible {
        var root: [UInt8]
        var tokenKey: [UInt8]
        /// Both are nil once it is retired.
        var rootSecret: [UInt8]?
        var tokenSecret: [UInt8]?
        var trustedUntil: Timestamp?

        var description: String { "identity keys \(keyID)" }
        var keyID: String { String(SHA256.digest(of: tokenKey).suffix(24)) }

        init(cluster: String, at now: Timestamp) throws(SwarmError) {
            let (key, token): (P256PrivateKey, P256PrivateKey) = (.generate(), .generate())
            (root, tokenKey) = ([], token.publicKey.subjectPublicKeyInfo)
            (rootSecret, tokenSecret) = (key.pkcs8, token.pkcs8)
            do throws(CryptoError) {
                // Some verifiers try only the first root of a name. The root is valid even if this clock is wrong.
                var template: X509Template = X509Template(
                    subject: try X509Name(commonName: "swarm-identity-" + keyID), publicKey: key.publicKey,
                    serial: X509Template.randomSerial(),
                    notBefore: min(now, .earliestPlausible).seconds - CertificateAuthority.backdate.components.seconds,
                    notAfter: (max(now, .earliestPlausible) + CertificateAuthority.rootValidity).seconds,
                    usage: .authority(pathLength: 0))
                template.uris = ["spiffe://" + cluster]
                root = try template.signed(by: key).der
            } catch { throw SwarmError(.internal, "cannot make a root for identities", cause: error.description) }
        }
    }

    let cluster: String
    var issuer: String?
    private(set) var current: Generation
    private(set) var next: Generation
    /// Newest first.
    var retired: [Generation] = []

    init(cluster: String, at now: Timestamp) throws(SwarmError) {
        self.cluster = cluster
        current = try Generation(cluster: cluster, at: now)
        next = try Generation(cluster: cluster, at: now)
    }

    static func stored(in store: ObjectStore) throws(SwarmError) -> IdentityKeys? {
        try store.resource(ofKind: kind, named: name)?.spec.payload(as: IdentityKeys.self)
    }

    func validate() throws(SwarmError) {
        guard let issuer, !WebAddress.isProtected(issuer) || issuer.contains(where: "?#".contains) else { return }
        throw SwarmError(
            .invalidArgument,
            "invalid issuer: use an https URL without a user, query or fragment, such as https://id.example.com")
    }

    var effectiveIssuer: String { issuer ?? "spiffe://" + cluster }

    mutating func rotate(at now: Timestamp) throws(SwarmError) {
        var old: Generation = current
        (old.rootSecret, old.tokenSecret) = (nil, nil)
        old.trustedUntil = now + .seconds(IdentitySigner.certificateSeconds)
        retired = [old] + trusted(at: now).dropFirst(2).prefix(Self.maximumRetired - 1)
        current = next
        next = try Generation(cluster: cluster, at: now)
    }

    /// Tasks that hold another version need new files.
    func version(at now: Timestamp) -> String {
        SHA256.digest(of: trusted(at: now).flatMap(\.tokenKey) + Array(effectiveIssuer.utf8))
    }

    func bundle(at now: Timestamp) -> String {
        trusted(at: now).map { Self.pem(PEMBlock.certificate, $0.root) }.joined()
    }

    func trust(at now: Timestamp) throws -> IdentityTrust {
        let keys: [[String: String]] = try trusted(at: now).map { generation in
            var key: [String: String] = ["kid": generation.keyID, "alg": "ES256", "use": "sig"]
            for member in try P256PublicKey(subjectPublicKeyInfo: generation.tokenKey).webKey.members {
                key[member.key] = member.value.text
            }
            return key
        }
        return IdentityTrust(
            issuer: effectiveIssuer, bundle: bundle(at: now), keys: keys,
            publicKeys: trusted(at: now).map { Self.pem("PUBLIC KEY", $0.tokenKey) })
    }

    static func pem(_ label: String, _ der: [UInt8]) -> String {
        String(decoding: PEMBlock(label, der).encoded, as: UTF8.self)
    }

    private func trusted(at now: Timestamp) -> [Generation] {
        // A later end is from a clock that was ahead.
        let latest: Timestamp = now + .seconds(2 * IdentitySigner.certificateSeconds)
        return [current, next] + retired.filter { $0.trustedUntil.map { now < $0 && $0 <= latest } == true }
    }
}
