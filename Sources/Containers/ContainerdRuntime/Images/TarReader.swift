import Archives
import HostSystem
import SwarmCore

/// Pulls the entries of an untrusted tar archive, which may be compressed, from a stream, without keeping it.
///
/// Paths and links that leave the archive are refused. Devices and pipes are skipped.
struct TarReader: Sendable {
    private let events: BlockingReader<TarDecoder.Event>

    /// The most entries of an archive of images.
    static let imageEntriesMax = 20_000
    /// The most entries of a tree that is copied into a container.
    static let treeEntriesMax = 10_000_000
    /// The largest entry, in bytes: 1 TiB.
    private static let entryBytesMax: Int64 = 1 << 40

    init(
        _ archive: AsyncThrowingStream<[UInt8], any Error>, keepsLinks: Bool = false,
        entriesMax: Int = TarReader.imageEntriesMax
    ) {
        events = BlockingReader(archive) { pipe in
            var decoder = TarDecoder(entriesMax: entriesMax, entryBytesMax: Self.entryBytesMax)
            // An empty stream is an empty tree, but not an image.
            decoder.allowsNoBytes = keepsLinks
            try decoder.decode(pipe.paced(Compression.remove(from: pipe.read))) { event in
                switch event {
                case .data: pipe.write(event)
                case .skipped(let name): _ = try TarEntry.confined(name)
                case .entry(let entry): pipe.write(.entry(try entry.confined(keepingSymbolicLinks: keepsLinks)))
                }
            }
        }
    }

    /// The next entry; what was not read of the one before is skipped.
    func next() async throws -> TarEntry? {
        while let event = try await events.next() {
            if case .entry(let entry) = event { return entry }
        }
        return nil
    }

    /// Hands on the bytes of the entry that `next()` returned last.
    func read(_ entry: TarEntry, to deliver: @Sendable ([UInt8]) async throws -> Void) async throws {
        var unread = entry.sizeBytes
        while unread > 0, case .data(let bytes) = try await events.next() {
            unread -= Int64(bytes.count)
            try await deliver(bytes)
        }
    }
}
