import ContainerdAPI
import GRPCCore
import LibCrypto
import RegistryClient
import SwarmCore
import SwiftProtobuf
import Synchronization

/// Reading and writing containerd's content store.
struct ContentWriter: Sendable {
    let client: ContainerdClient
    /// The lease that keeps what is written from being collected before an image names it.
    let lease: String

    /// containerd takes messages of up to 16 MiB, but each upload holds several copies of a piece on its way.
    static let pieceBytes = 1 << 20

    var metadata: Metadata { ["containerd-lease": "\(lease)"] }

    static func digest(of bytes: [UInt8]) -> String { SHA256.digest(of: bytes) }

    /// What became of a blob that was to be written.
    struct Written: Sendable {
        var digest: String
        var size: Int64
        /// It was there already, and nothing was asked of its source.
        var existed: Bool
    }

    /// Stores one small blob; a blob that is there already keeps its bytes and gets the labels.
    func write(_ bytes: [UInt8], mediaType: String, labels: [String: String] = [:]) async throws(SwarmError)
        -> BlobDescriptor
    {
        let digest = Self.digest(of: bytes)
        let written = try await write(total: Int64(bytes.count), expected: digest, labels: labels) { sink in
            try await sink.write(bytes)
        }
        return BlobDescriptor(mediaType: mediaType, digest: written.digest, size: Int64(bytes.count))
    }

    /// Streams one blob into the store.
    /// - Parameters:
    ///   - total: its size, or 0 when unknown.
    ///   - expected: its digest, which containerd verifies; nil when unknown.
    ///   - produce: called when the store needs the bytes; hands them to the sink, in order.
    func write(
        total: Int64, expected: String?, labels: [String: String],
        produce: @escaping @Sendable (IngestSink) async throws -> Void
    ) async throws(SwarmError) -> Written {
        // Not the digest: containerd locks a reference, and two stacks may fetch one blob at the same time.
        let reference = "ingest-" + String(UInt64.random(in: 0 ... .max), radix: 36)
        let sink = IngestSink(reference: reference, hashes: expected == nil)
        do {
            try await exchange(sink, total: total, expected: expected, labels: labels, produce: produce)
        } catch where error.code == .conflict {
            let digest: String
            if let expected { digest = expected } else { digest = await sink.digest() }
            try await relabel(digest, labels)
            let size = await sink.offset
            return Written(digest: digest, size: size > 0 ? size : total, existed: true)
        } catch {
            let known: String
            if let expected { known = expected } else { known = await sink.digest() }
            if error.code == .unavailable, await exists(known) {
                // The answer was lost, not the blob.
                try await relabel(known, labels)
                return Written(digest: known, size: await sink.offset, existed: false)
            }
            // The ingest must go even when the failure is that nobody wants the image any more.
            await Task { await abort(reference) }.value
            if let cause = await sink.sourceFailure { throw cause }
            throw error
        }
        let digest: String
        if let expected { digest = expected } else { digest = await sink.digest() }
        let size = await sink.offset
        return Written(digest: digest, size: size, existed: false)
    }

    private func exchange(
        _ sink: IngestSink, total: Int64, expected: String?, labels: [String: String],
        produce: @escaping @Sendable (IngestSink) async throws -> Void
    ) async throws(SwarmError) {
        // The source cannot be read again: no call of this is made twice.
        try await containerd("Content.Write", isRepeatable: false) {
            do {
                try await sink.open(on: client, metadata: metadata, total: total, expected: expected)
                try await sink.fill(produce)
                try await sink.commit(expected: expected, labels: labels)
            } catch {
                await sink.close()
                throw error
            }
        }
    }

    private func abort(_ reference: String) async {
        // Most often there is nothing left to abort.
        try? await containerd("Content.Abort") {
            _ = try await client.content.abort(.with { $0.ref = reference }, options: ContainerdClient.quick)
        }
    }

    /// Whether a whole blob with this digest is in the store.
    private func exists(_ digest: String) async -> Bool {
        let found = try? await containerd("Content.Info") {
            _ = try await client.content.info(
                .with { $0.digest = digest }, metadata: metadata, options: ContainerdClient.quick)
            return true
        }
        return found == true
    }

    /// The label by which an index keeps the one entry that this node has of it.
    static let choiceLabel = "containerd.io/gc.ref.content.m.0"

    /// Finds this node's manifest in `source`, or else in the store.
    func path(
        from top: BlobDescriptor, name: String, in source: (any ImageContentSource)? = nil
    ) async throws(SwarmError) -> ManifestPath {
        var search = ManifestPath.Search(name: name) { entry throws(SwarmError) in
            if let source { return try await source.readManifest(entry) }
            return try await read(entry.digest, limit: ManifestDocument.bytesMax)
        }
        search.isPartial = !(source is RegistryContent)
        search.earlierChoice = { digest throws(SwarmError) in try await labels(of: digest)[Self.choiceLabel] }
        return try await search.run(from: top)
    }

    func labels(of digest: String) async throws(SwarmError) -> [String: String] {
        do {
            return try await containerd("Content.Info") {
                try await client.content.info(.with { $0.digest = digest }, options: ContainerdClient.quick).info.labels
            }
        } catch where error.code == .notFound {
            return [:]
        }
    }

    func prefix(of blob: BlobDescriptor, count: Int64) async throws(SwarmError) -> [UInt8] {
        let prefix = ByteCollector()
        try await stream(blob.digest, size: min(count, blob.size)) { _ = await prefix.add($0) }
        return await prefix.bytes
    }

    func relabel(_ digest: String, _ labels: [String: String]) async throws(SwarmError) {
        guard !labels.isEmpty, !digest.isEmpty else { return }
        try await containerd("Content.Update") {
            _ = try await client.content.update(
                .with {
                    $0.info.digest = digest
                    $0.info.labels = labels
                    $0.updateMask.paths = labels.keys.sorted().map { "labels.\($0)" }
                }, metadata: metadata, options: ContainerdClient.quick)
        }
    }

    func read(_ digest: String, limit: Int = 16 << 20) async throws(SwarmError) -> [UInt8] {
        let collector = ByteCollector()
        try await stream(digest) { piece in
            guard await collector.add(piece) <= limit else {
                throw SwarmError(.resourceExhausted, "\(digest) is larger than \(limit) bytes")
            }
        }
        return await collector.bytes
    }

    /// Hands a blob on, piece by piece, as fast as it is taken; a connection that is lost is taken up where it broke.
    /// - Parameter size: how much of it is wanted; 0 is all from `start` on.
    func stream(
        _ digest: String, from start: Int64 = 0, size: Int64 = 0,
        to deliver: @escaping @Sendable ([UInt8]) async throws -> Void
    ) async throws(SwarmError) {
        let taken = Mutex<Int64>(0)
        try await containerd("Content.Read") {
            let done = taken.withLock { $0 }
            guard size == 0 || done < size else { return }
            let request = Containerd_Services_Content_V1_ReadContentRequest.with {
                ($0.digest, $0.offset, $0.size) = (digest, start + done, size == 0 ? 0 : size - done)
            }
            try await client.content.read(request) { response in
                for try await piece in response.messages {
                    try await deliver(Array(piece.data))
                    taken.withLock { $0 += Int64(piece.data.count) }
                }
            }
        }
    }

    /// A blob for whoever takes it at their own pace: each piece is read when it is asked for.
    /// - Parameter taken: told the size of each piece.
    func pieces(
        of blob: BlobDescriptor, taken: @escaping @Sendable (Int) async -> Void = { _ in }
    ) -> AsyncThrowingStream<[UInt8], any Error> {
        let reader = PieceReader(content: self, blob: blob, taken: taken)
        return AsyncThrowingStream { try await reader.next() }
    }
}

/// How far a blob has been read.
private actor PieceReader {
    private let content: ContentWriter
    private let blob: BlobDescriptor
    private let taken: @Sendable (Int) async -> Void
    private var offset: Int64 = 0

    /// Small enough that several uploads at once take little memory.
    private static let pieceBytes: Int64 = 1 << 20

    init(content: ContentWriter, blob: BlobDescriptor, taken: @escaping @Sendable (Int) async -> Void) {
        (self.content, self.blob, self.taken) = (content, blob, taken)
    }

    func next() async throws(SwarmError) -> [UInt8]? {
        let size = min(Self.pieceBytes, blob.size - offset)
        guard size > 0 else { return nil }
        let piece = ByteCollector()
        try await content.stream(blob.digest, from: offset, size: size) { _ = await piece.add($0) }
        let bytes = await piece.bytes
        guard bytes.count == size else {
            throw SwarmError(.unknown, "\(blob.digest) is damaged: it ends before its \(blob.size) bytes")
        }
        offset += size
        await taken(bytes.count)
        return bytes
    }
}

/// Takes the bytes of one blob and sends them on in pieces of good size.
actor IngestSink {
    let reference: String
    private var segment: IngestSegment?
    /// Another namespace has the blob already: nothing needs to be sent.
    private var isShared = false
    private var pending: [UInt8] = []
    private let hash: SHA256?
    private var final: String?
    /// The bytes that were taken.
    private(set) var offset: Int64 = 0
    /// Why the bytes stopped coming, where containerd is not to blame.
    private(set) var sourceFailure: SwarmError?
    /// containerd's error, once it accepts no more data. The source may wrap it in an error of its own.
    private var refusal: (any Error)?
    /// The first bytes, which tell how a layer is compressed.
    private(set) var prefix: [UInt8] = []

    /// Small pieces from a network are gathered up to this size.
    private static let gatherBytes = ContentWriter.pieceBytes

    init(reference: String, hashes: Bool) {
        self.reference = reference
        hash = hashes ? SHA256() : nil
    }

    /// Begins, and learns whether another namespace has the blob: its bytes are shared.
    func open(
        on client: ContainerdClient, metadata: Metadata, total: Int64, expected: String?
    ) async throws {
        let first = try IngestSegment(client, metadata: metadata)
        segment = first
        // Both the opening message and the commit name what is expected.
        try await first.send(
            .with {
                $0.action = .stat
                $0.ref = reference
                $0.total = total
                $0.expected = expected ?? ""
            })
        let found = try await first.firstOffset() ?? 0
        isShared = found > 0 && found == total && expected != nil
        if isShared { offset = found }
    }

    func commit(expected: String?, labels: [String: String]) async throws {
        let digest = expected ?? digest()
        try await deliver(
            .with {
                $0.action = .commit
                $0.ref = reference
                // An offset of 0 would truncate the blob (containerd 1.6).
                $0.offset = offset
                $0.total = offset
                $0.expected = digest
                $0.labels = labels
            })
        try await segment?.finish()
        segment = nil
    }

    func close() {
        segment?.cancel()
        segment = nil
    }

    private func deliver(_ request: Containerd_Services_Content_V1_WriteContentRequest) async throws {
        do { try await segment?.send(request) } catch {
            refusal = error
            throw error
        }
    }

    func write(_ bytes: [UInt8]) async throws {
        if prefix.count < 8 { prefix += bytes.prefix(8 - prefix.count) }
        pending += bytes
        if pending.count >= Self.gatherBytes { try await send() }
    }

    /// Runs the source to its end.
    func fill(_ produce: @Sendable (IngestSink) async throws -> Void) async throws {
        guard !isShared else { return }
        do {
            try await produce(self)
            try await send()
        } catch {
            if let refusal { throw refusal }
            sourceFailure = error as? SwarmError ?? SwarmError(.unavailable, "the data ended early", cause: "\(error)")
            throw error
        }
    }

    private func send() async throws {
        let bytes = pending
        pending.removeAll(keepingCapacity: true)
        for start in stride(from: 0, to: bytes.count, by: ContentWriter.pieceBytes) {
            let part = bytes[start..<min(start + ContentWriter.pieceBytes, bytes.count)]
            try await deliver(
                .with {
                    $0.action = .write
                    $0.ref = reference
                    $0.offset = offset
                    $0.data = .init(part)
                })
            hash?.update(part)
            offset += Int64(part.count)
        }
    }

    /// The digest of all that was taken; empty when somebody else computes it.
    func digest() -> String {
        if let final { return final }
        let digest = hash?.finishAsDigest() ?? ""
        final = digest
        return digest
    }
}

/// Puts the pieces of something small together.
actor ByteCollector {
    var bytes: [UInt8] = []
    func add(_ more: [UInt8]) -> Int {
        bytes += more
        return bytes.count
    }
}
