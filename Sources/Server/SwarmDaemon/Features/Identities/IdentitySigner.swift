import LibCrypto
import SwarmCore
import SwarmModel
import SwarmNode

/// Signs certificates and tokens with the current keys.
struct IdentitySigner {
    static let certificateSeconds: Int64 = 24 * 3600
    static let tokenSeconds: Int64 = 3600
    /// For a verifier whose clock is behind.
    private static let backdateSeconds: Int64 = 600

    struct Signed: Codable, Sendable {
        var uri: String
        var certificate: String
        var token: String?
        /// Of the one that ends first.
        var lifetimeSeconds: Int64
    }

    let keys: IdentityKeys
    let now: Timestamp

    func sign(_ grant: IdentityRules.Grant, publicKey: [UInt8]) throws(SwarmError) -> Signed {
        let uri: String = grant.identity.uri(inCluster: keys.cluster)
        do throws(CryptoError) {
            var template: X509Template = X509Template(
                subject: try X509Name(commonName: grant.serviceName),
                publicKey: try P256PublicKey(subjectPublicKeyInfo: publicKey), serial: X509Template.randomSerial(),
                notBefore: now.seconds - Self.backdateSeconds, notAfter: now.seconds + Self.certificateSeconds,
                usage: .peer, dnsNames: grant.dnsNames)
            template.uris = [uri]
            let certificate: X509Certificate = try template.signed(
                by: P256PrivateKey(pkcs8: keys.current.rootSecret ?? []),
                issuer: X509Certificate(der: keys.current.root))
            return Signed(
                uri: uri, certificate: String(decoding: certificate.pem, as: UTF8.self), token: try token(grant, uri),
                lifetimeSeconds: grant.audience == nil ? Self.certificateSeconds : Self.tokenSeconds)
        } catch { throw SwarmError(.invalidArgument, "cannot sign for \(uri): \(error)") }
    }

    private func token(_ grant: IdentityRules.Grant, _ uri: String) throws(CryptoError) -> String? {
        guard let audience = grant.audience else { return nil }
        let header: JSONValue = ["alg": "ES256", "kid": .string(keys.current.keyID), "typ": "JWT"]
        var claims: JSONValue = ["iss": .string(keys.effectiveIssuer), "sub": .string(uri), "aud": .string(audience)]
        claims["stack"] = grant.identity.stack.map(JSONValue.string)
        claims["service"] = .string(grant.identity.service)
        claims["service_id"] = .string(grant.serviceID)
        claims["task_id"] = .string(grant.taskID)
        claims["iat"] = JSONValue.integer(now.seconds)
        claims["nbf"] = JSONValue.integer(now.seconds - Self.backdateSeconds)
        claims["exp"] = JSONValue.integer(now.seconds + Self.tokenSeconds)
        let text: String = [header, claims].map { Base64.urlString(Array($0.compact.utf8)) }.joined(separator: ".")
        let key: P256PrivateKey = try P256PrivateKey(pkcs8: keys.current.tokenSecret ?? [])
        return text + "." + Base64.urlString(try key.webSignature(over: Array(text.utf8)))
    }
}
