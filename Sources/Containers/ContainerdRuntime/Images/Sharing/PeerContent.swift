import CoreMetrics
import Execution
import Logging
import RegistryClient
import SwarmCore
import Telemetry

/// Reads the blobs of one image from the nodes that have it. A blob that fails on one node is read from the next.
actor PeerContent: ImageContentSource {
    private struct Source: Sendable, Equatable {
        var holder: ImageHolder
        var viaManager: Bool
    }

    /// How long a blob waits for nodes that are busy with other readers.
    private static let busyTimeout: Duration = .seconds(1800)
    private static let readRetries: Int = 2
    private static let received: Counter = Counter(
        "swarmd_image_received_bytes_total", help: "Bytes of images that were read from other nodes.")
    private static let corrupt: Counter = Counter(
        "swarmd_image_corrupt_blobs_total", help: "Blobs from other nodes that did not match their digest.")

    private let peers: any ImagePeers
    private let key: ImageKey
    private let target: String
    private let logger: Logger
    /// Those that failed last are at the end.
    private var sources: [Source]
    private var window: TransferWindow = TransferWindow()

    init(peers: any ImagePeers, key: ImageKey, target: String, holders: [ImageHolder], logger: Logger) {
        (self.peers, self.key, self.target, self.logger) = (peers, key, target, logger)
        // A firewall or NAT may keep this node from reaching a worker.
        sources =
            holders.shuffled().map { Source(holder: $0, viaManager: false) }
            + holders.filter { !$0.isManager }.map { Source(holder: $0, viaManager: true) }
    }

    nonisolated var imageName: String { key.description }

    func readManifest(_ manifest: BlobDescriptor) async throws(SwarmError) -> [UInt8] {
        try await document(manifest, limit: ManifestDocument.bytesMax)
    }

    func readConfiguration(_ configuration: BlobDescriptor) async throws(SwarmError) -> [UInt8] {
        try await document(configuration, limit: ImageService.configurationBytesMax)
    }

    func store(
        _ layer: BlobDescriptor, with writer: ContentWriter, report: @escaping PullFlights.Report
    ) async throws(SwarmError) -> ContentWriter.Written {
        try await fromAnySource(layer) { source throws(SwarmError) in
            try await writer.write(total: layer.size, expected: layer.digest, labels: [:]) { sink in
                let meter = ProgressMeter("Downloading", layer.shortID, total: layer.size, report: report)
                try await self.stream(layer, from: source) { bytes in
                    try await sink.write(bytes)
                    await meter.advance(bytes.count)
                }
            }
        }
    }

    private func document(_ blob: BlobDescriptor, limit: Int) async throws(SwarmError) -> [UInt8] {
        guard (1...Int64(limit)).contains(blob.size) else {
            throw SwarmError(.invalidArgument, "cannot fetch \(key): \(blob.digest) must have 1 to \(limit) bytes")
        }
        return try await fromAnySource(blob) { source throws(SwarmError) in
            let collector: ByteCollector = ByteCollector()
            do { try await self.stream(blob, from: source) { _ = await collector.add($0) } } catch {
                throw error as? SwarmError ?? SwarmError(.unavailable, "\(error)")
            }
            let bytes: [UInt8] = await collector.bytes
            guard ContentWriter.digest(of: bytes) == blob.digest else {
                throw SwarmError(.failedPrecondition, "unexpected digest")
            }
            return bytes
        }
    }

    /// `body` fails with `resourceExhausted` for a busy node, and with `failedPrecondition` for corrupt content.
    private func fromAnySource<Value: Sendable>(
        _ blob: BlobDescriptor, _ body: @Sendable (Source) async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let deadline: ContinuousClock.Instant = .now + Self.busyTimeout
        var (untried, busy, failures): ([Source], [Source], [String: String]) = (sources, [], [:])
        while !untried.isEmpty {
            let source: Source = untried.removeFirst()
            do throws(SwarmError) { return try await body(source) } catch {
                guard error.reason != .diskFull, !Task.isCancelled else { throw error }
                if error.code == .resourceExhausted, .now < deadline {
                    busy.append(source)
                } else {
                    failures[source.holder.hostname] = note(error, of: blob, from: source)
                    if error.code == .failedPrecondition { untried.removeAll { $0.holder == source.holder } }
                }
            }
            if untried.isEmpty, !busy.isEmpty {
                try? await Task.sleep(for: .milliseconds(Int.random(in: 500...1500)))
                (untried, busy) = (busy, [])
            }
        }
        let reasons: String = failures.sorted { $0.key < $1.key }.map { "\($0): \($1)" }.joined(separator: "; ")
        throw SwarmError(
            .unavailable,
            "cannot fetch \(key): no node could send \(blob.shortID) (\(reasons)). Bring the node back, or remove "
                + "the image there with `image rm --force` and build or load it again")
    }

    private func note(_ error: SwarmError, of blob: BlobDescriptor, from source: Source) -> String {
        let isCorrupt: Bool = error.code == .failedPrecondition
        let reason: String = isCorrupt ? "its copy is corrupt" : error.description
        if isCorrupt { Self.corrupt.increment() }
        sources = sources.filter { $0 != source } + [source]
        logger.warning(
            "failed to fetch a part of an image from a node",
            metadata: [
                "image": "\(key)", "blob": "\(blob.digest)", "peer.id": "\(source.holder.nodeID)", "error": "\(reason)",
            ])
        return reason
    }

    /// Keeps a few reads in flight, and delivers their bytes in order.
    private func stream(
        _ blob: BlobDescriptor, from source: Source, to deliver: @Sendable ([UInt8]) async throws -> Void
    ) async throws {
        var request: BlobRead = BlobRead(
            image: key.name, target: target, holder: source.holder.nodeID, blob: blob.digest)
        var reads: [Task<[UInt8], any Error>] = []
        defer { for read in reads { read.cancel() } }
        while request.offset < blob.size || !reads.isEmpty {
            try Task.checkCancellation()
            while request.offset < blob.size, reads.count < TransferWindow.readsInFlight {
                request.count = Int(min(Int64(window.readBytes), blob.size - request.offset))
                reads.append(Task { [request] in try await read(request, from: source) })
                request.offset += Int64(request.count)
            }
            try await deliver(try await reads.removeFirst().value)
        }
    }

    /// Repeats a read in the middle of a blob, so that a replaced connection does not discard what has arrived.
    private func read(_ request: BlobRead, from source: Source) async throws -> [UInt8] {
        var retries: Int = request.offset == 0 ? 0 : Self.readRetries
        while true {
            let start: ContinuousClock.Instant = .now
            do throws(SwarmError) {
                let bytes: [UInt8] = try await peers.read(request, viaManager: source.viaManager)
                guard !bytes.isEmpty else { throw SwarmError(.resourceExhausted, "it is busy with other nodes") }
                guard bytes.count == request.count else { throw SwarmError(.failedPrecondition, "unexpected size") }
                window.record(bytes: bytes.count, elapsed: .now - start)
                Self.received.increment(by: bytes.count)
                return bytes
            } catch {
                guard retries > 0, [.unavailable, .deadlineExceeded, .resourceExhausted].contains(error.code) else {
                    throw error
                }
            }
            retries -= 1
            try await Task.sleep(for: .seconds(1))
        }
    }
}
