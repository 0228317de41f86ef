import COpenSSL
import SwarmCore

/// SHA-256 (FIPS 180-4) of what is fed to it, by OpenSSL's libcrypto.
///
/// Not `Sendable`: one owner feeds it, piece by piece.
@safe package final class SHA256 {
    package static let byteCount = 32
    /// With `EVP_sha256()`, OpenSSL looks the implementation up for every message, which costs more than a short hash.
    private nonisolated(unsafe) static let algorithm: OpaquePointer? = unsafe EVP_MD_fetch(nil, "SHA2-256", nil)
    private let context: OpaquePointer

    package init() {
        guard let context = unsafe EVP_MD_CTX_new() else { preconditionFailure("EVP_MD_CTX_new: out of memory") }
        unsafe self.context = context
        let status = unsafe EVP_DigestInit_ex(context, Self.algorithm, nil)
        precondition(status == 1, "EVP_DigestInit_ex refused SHA-256")
    }

    deinit { unsafe EVP_MD_CTX_free(context) }

    package func update(_ bytes: ArraySlice<UInt8>) {
        let status = unsafe bytes.withUnsafeBytes { unsafe EVP_DigestUpdate(context, $0.baseAddress, $0.count) }
        precondition(status == 1, "EVP_DigestUpdate failed")
    }
    package func update(_ bytes: [UInt8]) { update(bytes[...]) }

    /// Ends the message; the hasher must not be fed again.
    package func finish() -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: Self.byteCount)
        let status = unsafe EVP_DigestFinal_ex(context, &digest, nil)
        precondition(status == 1, "EVP_DigestFinal_ex failed")
        return digest
    }

    /// `sha256:` and 64 hexadecimal digits, as manifests name blobs (OCI image specification, descriptor.md).
    package func finishAsDigest() -> String { "sha256:" + Hexadecimal.encode(finish()) }

    package static func digest(of bytes: [UInt8]) -> String {
        let hasher = SHA256()
        hasher.update(bytes)
        return hasher.finishAsDigest()
    }
}
