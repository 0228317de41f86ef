package import SwarmCore

private let numberBytes: Int = 32

extension P256PublicKey {
    /// As a JSON Web Key. Its members are in the order of a thumbprint (RFC 7638).
    package var webKey: JSONValue {
        let point: ArraySlice<UInt8> = subjectPublicKeyInfo.suffix(2 * numberBytes)
        let x: String = Base64.urlString(Array(point.prefix(numberBytes)))
        let y: String = Base64.urlString(Array(point.suffix(numberBytes)))
        return ["crv": "P-256", "kty": "EC", "x": .string(x), "y": .string(y)]
    }
}

extension P256PrivateKey {
    /// ES256. OpenSSL returns a DER sequence of two integers, and JWS wants them side by side at a fixed length.
    package func webSignature(over message: [UInt8]) throws(CryptoError) -> [UInt8] {
        var reader: DERReader = DERReader(try signature(over: message).dropFirst(2))
        var numbers: [UInt8] = []
        while let number = reader.next(DER.integer)?.suffix(numberBytes) {
            numbers += [UInt8](repeating: 0, count: numberBytes - number.count)
            numbers += number
        }
        return numbers
    }
}
