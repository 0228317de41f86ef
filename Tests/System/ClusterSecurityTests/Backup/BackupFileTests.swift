import ClusterSecurity
import LibCrypto
import SwarmCore
import Testing

@Suite struct BackupFileTests {
    private let passphrase: Passphrase
    private let backup = BackupFile(
        manifest: BackupManifest(
            clusterID: "c1", createdAt: Timestamp(nanoseconds: 1_800_000_000_000_000_000), release: "1.0", epoch: 2,
            term: 3, mayLag: true,
            peers: [
                BackupManifest.Peer(
                    nodeID: "n2", addresses: ["192.0.2.2:2377"], gossipAddress: "192.0.2.2:7946",
                    dataPathAddress: "192.0.2.2")
            ]), snapshot: Array("the secret store".utf8))
    private let file: [UInt8]

    init() throws {
        passphrase = try Passphrase(Array("correct horse".utf8))
        file = try backup.encrypted(with: passphrase, cost: Scrypt.Cost(rounds: 1024, blockSize: 1, parallelism: 1))
    }

    private func refusal(of bytes: [UInt8], with other: Passphrase? = nil) -> String {
        #expect(throws: SwarmError.self) { try BackupFile(decrypting: bytes, with: other ?? passphrase) }?.message ?? ""
    }

    /// The file with one byte replaced and a checksum that fits.
    private func rewritten(_ offset: Int, to value: UInt8) -> [UInt8] {
        var bytes = Array(file.dropLast(SHA256.byteCount))
        bytes[offset] = value
        let hasher = SHA256()
        hasher.update(bytes)
        return bytes + hasher.finish()
    }

    @Test func `a backup decrypts to its content, and no two files are alike`() throws {
        let files = [try backup.encrypted(with: passphrase), try backup.encrypted(with: passphrase)]
        #expect(try BackupFile(decrypting: files[0], with: passphrase) == backup)
        #expect(files[0][23..<39] != files[1][23..<39] && files[0][39..<51] != files[1][39..<51])
        #expect(!files[0].contains(backup.snapshot) && !files[0].contains(Array("192.0.2.2".utf8)))
    }

    /// Written by another implementation from the layout in the manual. Every release must read it.
    @Test func `a file of format 1 stays readable`() throws {
        let text = """
            U1dBUk1EQksAAAABAAAAAAAAAV8KCAEAAQIDBAUGBwgJCgsMDQ4PAAECAwQFBgcICQoLLouCt0s/HeJDrQiBbNuB8mp2gpNo9kbU
            Tn9r7TOzgEe2T6YGmNxAisnEiD8vbjfM7PlFdWf4kRNR9WVVV19y2BxdQRHRe55qks0znNJ5TZKf2JXTHCD9lXnukxLgHvHH4M/f
            d4acNA7qfqkhrUzaVsL9OxYrSPHLY/aO3gCzM3TIaFHwfoUZ6uy9zRbFiq8DceRqrpI5iAW5lBZPkgfJDb9hssywUuJp9OzV2E1p
            fqB5DU9GItZtUA4bSqj7iCF942ZnuOjTHVxvzDdNrUHAX5MRJ4k9UcXlyWInxVJA/0OMo7v8nXe0hHEwmB8WlEup3ul52AGZ9gpI
            Gk9A23NtcILNSmjIDZU7620Z8miWBWjWeKnv2u69SDXGSlPM8V1OyuvNrFAnYxgnOWPm
            """
        let bytes = try #require(Base64.decode(lenient: text))
        #expect(try BackupFile(decrypting: bytes, with: passphrase) == backup)
    }

    @Test func `a file cut at any length is refused as truncated`() {
        for length in 0..<file.count { #expect(refusal(of: Array(file.prefix(length))).contains("truncated")) }
        #expect(refusal(of: file + [0]).contains("damaged"))
    }

    @Test func `any flipped bit is refused as damage`() {
        for bit in 0..<file.count * 8 {
            var bytes = file
            bytes[bit / 8] ^= 1 << (bit % 8)
            #expect(refusal(of: bytes).contains("damaged"), "bit \(bit)")
        }
    }

    @Test func `a wrong passphrase is told apart from damage`() throws {
        #expect(refusal(of: file, with: try Passphrase(Array("incorrect".utf8))).hasPrefix("wrong passphrase"))
    }

    @Test func `a changed header or body does not decrypt, even with a matching checksum`() {
        for offset in [23, 39, 60] {
            #expect(refusal(of: rewritten(offset, to: ~file[offset])).contains("does not decrypt"))
        }
    }

    @Test func `a newer format and a foreign file are named as such`() {
        #expect(refusal(of: rewritten(11, to: 2)).contains("newer release"))
        #expect(refusal(of: Array(repeating: 65, count: 200)).contains("not a swarmd backup"))
    }

    @Test(arguments: [(20, 16), (20, 255), (20, 0), (21, 9), (21, 0), (22, 17), (22, 0)] as [(Int, UInt8)])
    func `key derivation parameters are bounded`(offset: Int, value: UInt8) {
        #expect(refusal(of: rewritten(offset, to: value)).contains("out of range"))
    }

    @Test func `a passphrase ignores final line breaks and has 1 to 1024 bytes`() throws {
        #expect(try BackupFile(decrypting: file, with: Passphrase(Array("correct horse\r\n".utf8))) == backup)
        #expect(throws: SwarmError.self) { try Passphrase([10]) }
        #expect(throws: SwarmError.self) { try Passphrase(Array(repeating: 65, count: 1025)) }
    }
}
