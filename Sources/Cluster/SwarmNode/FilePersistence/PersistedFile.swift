import Archives
package import SwarmCore
import SwarmModel

/// The saved copy of a service's `persist.file`. The resource's name is the service's identifier.
package struct PersistedFile: ResourcePayload, Equatable {
    package static let kind: String = PersistOption.kind
    /// In Base64 this fits the payload of a resource.
    package static let maximumBytes: Int = 190 << 10
    /// Leaves room for the headers of the file's tar archive.
    package static let maximumArchiveBytes: Int = maximumBytes + (16 << 10)
    package static let tooLarge: SwarmError = SwarmError(
        .resourceExhausted, "the file is larger than \(maximumBytes >> 10) KiB; keep it on a shared volume instead")
    package static let notRegular: SwarmError = SwarmError(.invalidArgument, "the path is not a regular file")

    /// On a secret that holds the file: its mode in octal, its user and its group, as in `600:0:0`.
    private static let accessLabel = ServiceOptionTable.prefix + "persisted.access"

    /// Base64.
    private var content: String
    private var mode: UInt32
    private var uid: UInt32
    private var gid: UInt32

    /// Keeps only the permission bits of the mode, so a restored file is never setuid.
    package init(content: [UInt8], mode: UInt32, uid: UInt32, gid: UInt32) {
        (self.content, self.mode, self.uid, self.gid) = (Base64.string(content), mode & 0o777, uid, gid)
    }

    /// Reads a tar archive of one regular file.
    package init(archive: [UInt8]) throws(SwarmError) {
        let events = try TarDecoder().events(in: archive)
        guard case .entry(let entry) = events.first, entry.kind == .file else { throw Self.notRegular }
        var bytes: [UInt8] = []
        for case .data(let piece) in events { bytes += piece }
        self.init(content: bytes, mode: entry.mode, uid: UInt32(clamping: entry.uid), gid: UInt32(clamping: entry.gid))
        try validate()
    }

    init(_ secret: SecretSpec) throws(SwarmError) {
        let parts = secret.labels?[Self.accessLabel]?.split(separator: ":") ?? []
        guard parts.count == 3, let mode = UInt32(parts[0], radix: 8), let uid = UInt32(parts[1]),
            let gid = UInt32(parts[2]), let data = secret.data, let content = Base64.decode(Array(data.utf8))
        else {
            throw SwarmError(
                .failedPrecondition,
                "secret \(secret.name) lacks a label like \(Self.accessLabel)=600:0:0. Add it, or remove the secret")
        }
        self.init(content: content, mode: mode, uid: uid, gid: gid)
    }

    func secretSpec(named name: String) -> SecretSpec {
        SecretSpec(name: name, labels: [Self.accessLabel: "\(String(mode, radix: 8)):\(uid):\(gid)"], data: content)
    }

    /// A tar archive that restores the file at the absolute `path` when it is extracted at `/`.
    package func archive(at path: String, modified: Timestamp) throws(SwarmError) -> [UInt8] {
        let bytes: [UInt8] = try decodedContent()
        var entry: TarEntry = TarEntry(
            name: String(path.dropFirst()), kind: .file, mode: mode & 0o777, sizeBytes: Int64(bytes.count))
        (entry.uid, entry.gid, entry.modified) = (Int64(uid), Int64(gid), modified.seconds)
        return try TarEncoder.header(entry) + bytes + TarEncoder.padding(after: entry.sizeBytes) + TarEncoder.end
    }

    package func validate() throws(SwarmError) {
        guard try decodedContent().count <= Self.maximumBytes else { throw Self.tooLarge }
    }

    package func decodedContent() throws(SwarmError) -> [UInt8] {
        guard let bytes = Base64.decode(Array(content.utf8)) else {
            throw SwarmError(.invalidArgument, "the saved file's content is not valid Base64")
        }
        return bytes
    }

    private enum CodingKeys: String, CodingKey { case content = "Content", mode = "Mode", uid = "UID", gid = "GID" }
}
