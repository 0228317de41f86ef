import LibCrypto
import SwarmCore

/// Signs requests to a CA with the key of the ACME account (RFC 8555, section 6.2).
struct AccountKey: Sendable {
    private let key: P256PrivateKey

    init(_ key: P256PrivateKey) { self.key = key }

    init(pem: String) throws(CryptoError) {
        key = try P256PrivateKey(sec1: PEMBlock.parse(Array(pem.utf8)).first?.bytes ?? [])
    }

    var webKey: JSONValue { key.publicKey.webKey }

    /// A request without a payload only reads.
    func request(to url: String, _ payload: JSONValue?, account: String?, nonce: String) throws(CryptoError)
        -> JSONValue
    {
        var header: JSONValue = ["alg": "ES256", "nonce": .string(nonce), "url": .string(url)]
        if let account { header["kid"] = .string(account) } else { header["jwk"] = webKey }
        return Self.envelope(header, payload, try key.webSignature(over: Self.signedBytes(header, payload)))
    }

    /// Proves to the CA at `url` that its customer `id` owns this key. The secret itself is not sent.
    func binding(id: String, secret: [UInt8], url: String) -> JSONValue {
        let header: JSONValue = ["alg": "HS256", "kid": .string(id), "url": .string(url)]
        return Self.envelope(header, webKey, HMACSHA256.authenticate(Self.signedBytes(header, webKey), key: secret))
    }

    private static func encode(_ value: JSONValue?) -> String { Base64.urlString(Array((value?.compact ?? "").utf8)) }

    private static func signedBytes(_ header: JSONValue, _ payload: JSONValue?) -> [UInt8] {
        Array("\(encode(header)).\(encode(payload))".utf8)
    }

    private static func envelope(_ header: JSONValue, _ payload: JSONValue?, _ signature: [UInt8]) -> JSONValue {
        [
            "protected": .string(encode(header)), "payload": .string(encode(payload)),
            "signature": .string(Base64.urlString(signature)),
        ]
    }
}
