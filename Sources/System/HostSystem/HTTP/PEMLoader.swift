import NIOSSL

/// Parses the certificates and keys that users name. The TLS library's own loaders read only UTF-8, and skip a block
/// that follows a byte order mark.
enum PEMLoader {
    static func certificates(in text: String) throws -> [NIOSSLCertificate] {
        var blocks: [[UInt8]] = []
        var isCertificate = false
        for line in text.utf8.split(separator: 0x0a) {
            if line.starts(with: "-----BEGIN ".utf8) {
                isCertificate = Substring(line).contains("CERTIFICATE-----")
                if isCertificate { blocks.append([]) }
            }
            if isCertificate { blocks[blocks.count - 1] += Array(line) + [0x0a] }
        }
        guard !blocks.isEmpty else { throw NIOSSLError.failedToLoadCertificate }
        // One at a time, because the library accepts a TRUSTED CERTIFICATE only as the first block.
        return try blocks.flatMap(NIOSSLCertificate.fromPEMBytes)
    }

    static func key(in text: String) throws -> NIOSSLPrivateKey {
        try NIOSSLPrivateKey(bytes: Array(text.utf8) + [0x0a], format: .pem)
    }
}
