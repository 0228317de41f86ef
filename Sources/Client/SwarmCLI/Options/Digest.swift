import CSHA256
import SwarmCore

/// SHA-256 of bytes in memory. OpenSSL's newer interface, which `LibCrypto` uses, would link all of it into `swarmctl`.
enum Digest {
    /// In hexadecimal.
    static func sha256(_ message: [UInt8]) -> String {
        var state = SHA256_CTX()
        var digest = [UInt8](repeating: 0, count: Int(SHA256_DIGEST_LENGTH))
        unsafe SHA256_Init(&state)
        unsafe SHA256_Update(&state, message, message.count)
        unsafe SHA256_Final(&digest, &state)
        return Hexadecimal.encode(digest)
    }
}
