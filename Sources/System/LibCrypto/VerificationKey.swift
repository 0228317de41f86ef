import COpenSSL

/// A public key that verifies signatures: ECDSA on P-256, P-384 or P-521, or RSA with PKCS #1 v1.5 padding.
package struct VerificationKey: Sendable, Hashable {
    private enum Digest: Sendable { case sha256, sha384, sha512 }

    private static let rsaBits: ClosedRange<Int32> = 2048...8192

    /// In DER.
    package let subjectPublicKeyInfo: [UInt8]
    /// Signers use either SHA-256 for every curve, or the digest of the curve's size.
    private let digests: [Digest]

    package init(subjectPublicKeyInfo bytes: [UInt8]) throws(CryptoError) {
        let handle = try Self.decode(bytes)
        defer { withExtendedLifetime(handle) {} }
        let (kind, bits) = unsafe (EVP_PKEY_get_base_id(handle.pointer), EVP_PKEY_get_bits(handle.pointer))
        switch (kind, Self.curve(of: handle)) {
        case (EVP_PKEY_RSA, _) where Self.rsaBits.contains(bits): digests = [.sha256]
        case (EVP_PKEY_EC, NID_X9_62_prime256v1): digests = [.sha256]
        case (EVP_PKEY_EC, NID_secp384r1): digests = [.sha384, .sha256]
        case (EVP_PKEY_EC, NID_secp521r1): digests = [.sha512, .sha256]
        default: throw .malformed("the key is neither ECDSA on P-256, P-384 or P-521 nor RSA of 2048 to 8192 bits")
        }
        subjectPublicKeyInfo = bytes
    }

    /// Whether `signature` is this key's signature of `message`.
    package func accepts(_ signature: [UInt8], over message: [UInt8]) -> Bool {
        guard let handle = try? Self.decode(subjectPublicKeyInfo) else { return false }
        defer { withExtendedLifetime(handle) { ERR_clear_error() } }
        return digests.contains { digest in
            let context = DigestContext()
            defer { withExtendedLifetime(context) {} }
            return unsafe EVP_DigestVerifyInit(context.pointer, nil, Self.algorithm(digest), nil, handle.pointer) == 1
                && EVP_DigestVerify(context.pointer, signature, signature.count, message, message.count) == 1
        }
    }

    private static func algorithm(_ digest: Digest) -> OpaquePointer? {
        switch digest {
        case .sha256: unsafe EVP_sha256()
        case .sha384: unsafe EVP_sha384()
        case .sha512: unsafe EVP_sha512()
        }
    }

    private static func decode(_ bytes: [UInt8]) throws(CryptoError) -> KeyHandle {
        let decoded = unsafe decodeDER(bytes, { unsafe d2i_PUBKEY(nil, $0, $1) }, free: { unsafe EVP_PKEY_free($0) })
        guard let key = unsafe decoded else { throw .malformed("the data is not a public key") }
        return unsafe KeyHandle(key)
    }

    private static func curve(of key: KeyHandle) -> Int32 {
        defer { ERR_clear_error() }
        var name = [CChar](repeating: 0, count: 64)
        guard unsafe EVP_PKEY_get_group_name(key.pointer, &name, 64, nil) == 1 else { return NID_undef }
        return unsafe OBJ_sn2nid(name)
    }
}
