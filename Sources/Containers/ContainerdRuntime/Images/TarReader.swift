import SwarmCore

/// Pulls the entries of an untrusted tar archive from a stream, without keeping it.
///
/// Paths and links that leave the archive are refused. Devices and pipes are skipped.
actor TarReader {
    private let iterator: AsyncThrowingStream<[UInt8], any Error>.AsyncIterator
    private var decoder: TarDecoder
    /// What is still to come of the current entry's content.
    private var unread: Int64 = 0
    private let keepsLinks: Bool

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
        iterator = archive.makeAsyncIterator()
        decoder = TarDecoder(headersMax: entriesMax, entryBytesMax: Self.entryBytesMax)
        self.keepsLinks = keepsLinks
    }

    /// The next entry; what was not read of the one before is skipped.
    func next() async throws -> TarEntry? {
        unread = 0
        while let event = try await nextEvent() {
            switch event {
            case .data: continue
            case .skipped(let name): _ = try TarEntry.confined(name)
            case .entry(let entry):
                unread = entry.sizeBytes
                return try entry.confined(keepingSymbolicLinks: keepsLinks)
            }
        }
        return nil
    }

    /// Hands on the current entry's bytes.
    func read(_ deliver: @Sendable ([UInt8]) async throws -> Void) async throws {
        while unread > 0, case .data(let bytes) = try await nextEvent() {
            unread -= Int64(bytes.count)
            try await deliver(bytes)
        }
    }

    /// Nil at the end of the stream. What follows the archive's end marker is read too, for gzip's checksum.
    private func nextEvent() async throws -> TarDecoder.Event? {
        // Copies of a stream's iterator share its place.
        var iterator = self.iterator
        while true {
            if let event = try decoder.next() { return event }
            guard let more = try await iterator.next(isolation: self) else { break }
            decoder.push(more)
        }
        // An empty stream is an empty tree, but not an image.
        if decoder.isWhole && (decoder.hasEnded || decoder.headerCount > 0 || keepsLinks) { return nil }
        let fault = decoder.headerCount > 0 ? "ends early" : "is not a tar file or ends early"
        throw SwarmError(.invalidArgument, "the archive \(fault): unexpected EOF")
    }
}
