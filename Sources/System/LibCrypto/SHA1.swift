import COpenSSL

/// SHA-1, for protocols that prescribe it. It is not secure.
package enum SHA1 {
    package static func digest(of bytes: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 20)
        unsafe require(EVP_Digest(bytes, bytes.count, &digest, nil, EVP_sha1(), nil), "EVP_Digest")
        return digest
    }
}
