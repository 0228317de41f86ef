import COpenSSL

/// Key pairs on Curve25519 (RFC 7748), as raw bytes.
package enum X25519 {
    private static let byteCount = 32

    package static func generate() throws(CryptoError) -> (privateKey: [UInt8], publicKey: [UInt8]) {
        var secret = SecureRandom.bytes(byteCount)
        // Clamped as in section 5 of the RFC, because WireGuard reports its key in that form.
        secret[0] &= 248
        secret[byteCount - 1] = secret[byteCount - 1] & 127 | 64
        return (secret, try publicKey(of: secret))
    }

    package static func publicKey(of privateKey: [UInt8]) throws(CryptoError) -> [UInt8] {
        guard let key = unsafe EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nil, privateKey, privateKey.count) else {
            throw .newest("reading an X25519 key")
        }
        defer { unsafe EVP_PKEY_free(key) }
        var (bytes, length) = ([UInt8](repeating: 0, count: byteCount), byteCount)
        guard unsafe EVP_PKEY_get_raw_public_key(key, &bytes, &length) == 1 else {
            throw .newest("deriving an X25519 public key")
        }
        return bytes
    }
}
