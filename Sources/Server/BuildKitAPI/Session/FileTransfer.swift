import BuildPlanning
import SwarmCore

/// The receiving side of BuildKit's file transfer, which trusts nothing that it is sent.
///
/// The client lists its entries. Meanwhile the receiver asks for files by their place in that list, and gets their data
/// in pieces, several files at a time. An empty piece ends a file. `ContextExtractor` checks the paths.
struct FileTransfer {
    static let openFilesMax: Int = 16
    /// The list is in memory until its files have arrived.
    static let nameBytesMax: Int = 64 << 20

    struct Limits {
        var entries = BuildOptions.maximumContextEntries
        var nameBytes = FileTransfer.nameBytesMax
    }

    /// The bits of Go's `FileMode`.
    private static let (folderBit, linkBit): (UInt32, UInt32) = (1 << 31, 1 << 27)
    /// Devices, pipes, sockets and unknown kinds, which an archive's reader skips too.
    private static let specialBits: UInt32 = 1 << 26 | 1 << 25 | 1 << 24 | 1 << 21 | 1 << 19
    private static let modeBits: [(go: UInt32, unix: UInt32)] = [
        (1 << 23, 0o4000), (1 << 22, 0o2000), (1 << 20, 0o1000),
    ]

    private let limits: Limits
    private(set) var isComplete: Bool = false
    private var isListing: Bool = true
    private var listed: (entries: UInt32, nameBytes: Int, fileBytes: Int64) = (0, 0, 0)
    private var fileNames: Set<String> = []
    private var unasked: [UInt32] = []
    private var awaited: [UInt32: TarEntry] = [:]
    private var open: Set<UInt32> = []
    /// They are made last, when their files are complete.
    private var hardLinks: [TarEntry] = []
    private var batch: (events: [ContextEvent], bytes: Int) = ([], 0)

    init(_ limits: Limits = Limits()) { self.limits = limits }

    /// Returns the files to ask for, once they are many or the list has ended.
    mutating func receive(_ packet: WirePacket) throws(SwarmError) -> [UInt32]? {
        switch packet.kind {
        case .entry where isListing && packet.hasEntry: try list(packet.entry)
        case .entry where isListing: (isListing, fileNames) = (false, [])
        case .data where unasked.first.map({ packet.id < $0 }) ?? true: try add(Array(packet.data), to: packet.id)
        case .failure:
            throw SwarmError(
                .invalidArgument,
                "the client cannot read the build context: \(String(decoding: packet.data.prefix(1000), as: UTF8.self))"
                    + ". Make it readable, or list it in .dockerignore")
        default: throw Self.malformed("a message is out of order")
        }
        if !isListing, awaited.isEmpty, open.isEmpty, !isComplete {
            batch.events += hardLinks.map(ContextEvent.entry)
            isComplete = true
        }
        return unasked.count >= (isListing ? 128 : 1) ? exchange(&unasked, with: []) : nil
    }

    /// What there is to write, once that is much or all.
    mutating func takeBatch() -> [ContextEvent]? {
        guard isComplete || batch.events.count >= 512 || batch.bytes >= 512 << 10 else { return nil }
        return exchange(&batch, with: ([], 0)).events
    }

    static func malformed(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "the client's transfer of the build context is refused: \(reason)")
    }

    private mutating func list(_ sent: WirePacket.Entry) throws(SwarmError) {
        let id: UInt32 = listed.entries
        listed.entries += 1
        listed.nameBytes += sent.path.count + sent.target.count
        guard listed.entries <= limits.entries, listed.nameBytes <= limits.nameBytes else {
            throw BuildOptions.contextTooLarge
        }
        guard sent.mode & Self.specialBits == 0 else { return }
        var entry = TarEntry(name: String(decoding: sent.path, as: UTF8.self), kind: .file, mode: sent.mode & 0o777)
        for (go, unix) in Self.modeBits where sent.mode & go != 0 { entry.mode |= unix }
        entry.modified = sent.modifiedNanoseconds / 1_000_000_000
        let target = String(decoding: sent.target, as: UTF8.self)
        if sent.mode & Self.folderBit != 0 {
            entry.kind = .folder
        } else if sent.mode & Self.linkBit != 0 {
            (entry.kind, entry.target) = (.symbolicLink, target)
        } else if fileNames.contains(target) {
            (entry.kind, entry.target) = (.hardLink, target)
            return hardLinks.append(entry)
        } else {
            // Older clients also send hard links to files that they leave out. Those are fetched as files.
            guard sent.size >= 0, !entry.name.isEmpty else { throw Self.malformed("a file has no name or size") }
            listed.fileBytes = listed.fileBytes.saturatingAdd(sent.size)
            guard listed.fileBytes <= BuildOptions.maximumContextBytes else { throw BuildOptions.contextTooLarge }
            entry.sizeBytes = sent.size
            fileNames.insert(entry.name)
            if sent.size > 0 || !target.isEmpty {
                awaited[id] = entry
                return unasked.append(id)
            }
        }
        batch.events.append(.entry(entry))
    }

    private mutating func add(_ bytes: [UInt8], to file: UInt32) throws(SwarmError) {
        if let entry = awaited.removeValue(forKey: file) {
            // A client that cannot open a file sends it as empty, and says nothing.
            guard !bytes.isEmpty || entry.sizeBytes == 0 else {
                throw SwarmError(
                    .invalidArgument,
                    "the client cannot read \(entry.name.debugDescription) in the build context, or the file has just "
                        + "changed. Make it readable, or list it in .dockerignore")
            }
            guard open.count < Self.openFilesMax else {
                throw Self.malformed("it sends more than \(Self.openFilesMax) files at a time")
            }
            open.insert(file)
            batch.events.append(.open(file: file, entry))
        }
        guard open.contains(file) else { throw Self.malformed("it has data that was not asked for") }
        if bytes.isEmpty { open.remove(file) }
        batch.events.append(bytes.isEmpty ? .close(file: file) : .data(file: file, bytes))
        batch.bytes += bytes.count
    }
}
