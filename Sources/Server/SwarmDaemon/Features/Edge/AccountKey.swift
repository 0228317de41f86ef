import LibCrypto
import SwarmCore

/// Signs requests to a CA with the key of the ACME account (RFC 8555, section 6.2).
struct AccountKey: Sendable {
    private static let numberBytes: Int = 32

    private let key: P256PrivateKey

    init(_ key: P256PrivateKey) { self.key = key }

    init(pem: String) throws(CryptoError) {
        key = try P256PrivateKey(sec1: PEMBlock.parse(Array(pem.utf8)).first?.bytes ?? [])
    }

    /// Its members are in the order of a thumbprint (RFC 7638).
    var webKey: JSONValue {
        let point: ArraySlice<UInt8> = key.publicKey.subjectPublicKeyInfo.suffix(2 * Self.numberBytes)
        let x: String = Base64.urlString(Array(point.prefix(Self.numberBytes)))
        let y: String = Base64.urlString(Array(point.suffix(Self.numberBytes)))
        return ["crv": "P-256", "kty": "EC", "x": .string(x), "y": .string(y)]
    }

    /// A request without a payload only reads.
    func request(to url: String, _ payload: JSONValue?, account: String?, nonce: String) throws(CryptoError)
        -> JSONValue
    {
        var header: JSONValue = ["alg": "ES256", "nonce": .string(nonce), "url": .string(url)]
        if let account { header["kid"] = .string(account) } else { header["jwk"] = webKey }
        // OpenSSL returns a DER sequence of two integers, and JWS wants them side by side at a fixed length.
        var rest: ArraySlice<UInt8> = try key.signature(over: Self.signedBytes(header, payload)).dropFirst(2)
        var signature: [UInt8] = []
        while let length = rest.dropFirst().first {
            let number: ArraySlice<UInt8> = rest.dropFirst(2).prefix(Int(length)).suffix(Self.numberBytes)
            signature += [UInt8](repeating: 0, count: Self.numberBytes - number.count)
            signature += number
            rest = rest.dropFirst(2 + Int(length))
        }
        return Self.envelope(header, payload, signature)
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
