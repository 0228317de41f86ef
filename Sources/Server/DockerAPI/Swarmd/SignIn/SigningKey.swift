import LibCrypto
import SwarmCore

/// One of a provider's JSON Web Keys (RFC 7517). Its type decides its algorithm; a token cannot choose another.
struct SigningKey: Sendable {
    enum Algorithm: String { case rsa = "RS256", ecdsa = "ES256" }

    let id: String?
    let algorithm: Algorithm
    private let key: VerificationKey

    /// Nil for a key that is weak, or meant for encryption or another algorithm.
    init?(_ fields: JSONValue) {
        func number(_ name: String) -> [UInt8] { Base64.decode(lenient: fields[name]?.text ?? "") ?? [] }
        let decoded: VerificationKey?
        switch (fields["kty"]?.text, fields["crv"]?.text) {
        case ("RSA", _): (algorithm, decoded) = (.rsa, try? .init(rsaModulus: number("n"), exponent: number("e")))
        case ("EC", "P-256"): (algorithm, decoded) = (.ecdsa, try? .init(p256X: number("x"), y: number("y")))
        default: return nil
        }
        let name: String = algorithm.rawValue
        guard let decoded, fields["use"]?.text ?? "sig" == "sig", fields["alg"]?.text ?? name == name else {
            return nil
        }
        (id, key) = (fields["kid"]?.text, decoded)
    }

    func accepts(_ signature: [UInt8], over message: [UInt8]) -> Bool {
        algorithm == .rsa ? key.accepts(signature, over: message) : key.accepts(p256Numbers: signature, over: message)
    }
}
