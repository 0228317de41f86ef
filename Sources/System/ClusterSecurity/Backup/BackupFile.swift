import FoundationEssentials
package import LibCrypto
package import SwarmCore

/// The content of a backup, and its encrypted form. `Documentation/reference/files.md` describes the layout.
///
/// The magic, version, length and trailing checksum are the same in every version of the format. They are checked
/// first, so that damage, a newer format and a wrong passphrase each get their own error.
package struct BackupFile: Sendable, Equatable {
    package static let formatVersion: UInt64 = 1
    /// Slightly more than the largest snapshot that managers can send to each other.
    package static let byteCountMax = (1 << 30) + (16 << 20)
    /// 32 MiB of memory, three times over.
    package static let standardCost = Scrypt.Cost(rounds: 1 << 15, blockSize: 8, parallelism: 3)

    private static let magic = Array("SWARMDBK".utf8)
    private static let versionField = 8..<12
    private static let lengthField = 12..<20
    private static let costField = 20..<23
    private static let saltField = 23..<39
    private static let nonceField = 39..<51
    private static let manifestLengthBytes = 4

    package var manifest: BackupManifest
    /// The store in its snapshot encoding.
    package var snapshot: [UInt8]

    package init(manifest: BackupManifest, snapshot: [UInt8]) { (self.manifest, self.snapshot) = (manifest, snapshot) }

    // MARK: Writing

    package func encrypted(with passphrase: Passphrase, cost: Scrypt.Cost = standardCost) throws(SwarmError) -> [UInt8]
    {
        let json: [UInt8]
        do { json = Array(try JSONEncoder().encode(manifest)) } catch {
            throw SwarmError(.internal, "cannot encode the backup's manifest", cause: "\(error)")
        }
        let plaintext = Self.bigEndian(json.count, width: Self.manifestLengthBytes) + json + snapshot
        let length = Self.nonceField.upperBound + plaintext.count + AES256GCM.tagByteCount + SHA256.byteCount
        guard length <= Self.byteCountMax else {
            throw SwarmError(
                .resourceExhausted, "the backup would have \(length) bytes, and the limit is \(Self.byteCountMax)")
        }
        var file = Self.magic
        file += Self.bigEndian(Int(Self.formatVersion), width: Self.versionField.count)
        file += Self.bigEndian(length, width: Self.lengthField.count)
        file += [UInt64(cost.rounds.trailingZeroBitCount), cost.blockSize, cost.parallelism].map(UInt8.init(clamping:))
        file += SecureRandom.bytes(Self.saltField.count + Self.nonceField.count)
        let header = file
        let key = try Self.key(passphrase, header: header)
        file.reserveCapacity(length)
        file += AES256GCM.seal(plaintext, key: key, nonce: Array(header[Self.nonceField]), authenticating: header)
        file += Self.checksum(of: file[...])
        return file
    }

    // MARK: Reading

    package init(decrypting file: [UInt8], with passphrase: Passphrase) throws(SwarmError) {
        try Self.checkEnvelope(file)
        let end = file.count - SHA256.byteCount
        guard end >= Self.nonceField.upperBound + AES256GCM.tagByteCount else { throw Self.malformed("it is empty") }
        let header = Array(file[..<Self.nonceField.upperBound])
        let key = try Self.key(passphrase, header: header)
        let plaintext: [UInt8]
        do {
            plaintext = try AES256GCM.open(
                file[header.count..<end], key: key, nonce: Array(header[Self.nonceField]), authenticating: header)
        } catch {
            let hint: String? = UserText.warning(aboutSecret: passphrase.bytes).map { ". It " + $0 }
            throw SwarmError(
                .invalidArgument,
                "wrong passphrase: the backup's checksum is correct, but this passphrase does not decrypt it"
                    + (hint ?? ""))
        }
        let body = plaintext.dropFirst(Self.manifestLengthBytes)
        let manifestLength = Int(UInt64(bigEndianBytes: plaintext.prefix(Self.manifestLengthBytes)))
        do {
            manifest = try JSONDecoder().decode(BackupManifest.self, from: Data(body.prefix(manifestLength)))
        } catch { throw Self.malformed("its manifest cannot be read") }
        snapshot = Array(body.dropFirst(manifestLength))
    }

    private static func checkEnvelope(_ file: [UInt8]) throws(SwarmError) {
        func refusal(_ text: String) -> SwarmError { SwarmError(.invalidArgument, text) }
        guard file.starts(with: magic) || magic.starts(with: file) else {
            throw refusal("the file is not a swarmd backup, or its first bytes are damaged")
        }
        guard file.count >= lengthField.upperBound + SHA256.byteCount else {
            throw refusal("the backup is truncated: it has only \(file.count) bytes. Use another copy")
        }
        let length = UInt64(bigEndianBytes: file[lengthField])
        guard length == file.count else {
            let kind = length > file.count ? "truncated or damaged" : "damaged"
            throw refusal(
                "the backup is \(kind): it has \(file.count) bytes and its header records \(length). Use another copy")
        }
        guard file.suffix(SHA256.byteCount).elementsEqual(checksum(of: file.dropLast(SHA256.byteCount))) else {
            throw refusal("the backup is damaged: its checksum does not match its content. Use another copy")
        }
        let version = UInt64(bigEndianBytes: file[versionField])
        guard version <= formatVersion else {
            throw SwarmError(
                .failedPrecondition,
                "the backup was written by a newer release: it has format \(version), and this swarmd reads formats "
                    + "up to \(formatVersion). Upgrade swarmd on this node")
        }
        guard version > 0 else { throw malformed("its format version is 0") }
    }

    /// The header is not authenticated until the key is known, so it must not be able to demand unbounded work.
    private static func key(_ passphrase: Passphrase, header: [UInt8]) throws(SwarmError) -> [UInt8] {
        let cost = header[costField].map(UInt64.init)
        guard (10...15).contains(cost[0]), (1...8).contains(cost[1]), (1...16).contains(cost[2]) else {
            throw malformed("its key derivation parameters are out of range")
        }
        do {
            return try Scrypt.deriveKey(
                from: passphrase.bytes, salt: Array(header[saltField]),
                cost: Scrypt.Cost(rounds: 1 << cost[0], blockSize: cost[1], parallelism: cost[2]),
                byteCount: AES256GCM.keyByteCount)
        } catch { throw SwarmError(.internal, "cannot derive the backup's key", cause: error.description) }
    }

    private static func malformed(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "the backup is malformed: \(reason)")
    }

    private static func checksum(of bytes: ArraySlice<UInt8>) -> [UInt8] {
        let hasher = SHA256()
        hasher.update(bytes)
        return hasher.finish()
    }

    private static func bigEndian(_ value: Int, width: Int) -> [UInt8] { value.bigEndianBytes.suffix(width) }
}
