import CZlib
import HostSystem
import RegistryClient
import SwarmCore

/// Stores a gzip copy of a layer. The same layer always gives the same bytes, so a registry stores it once.
struct LayerCompressor: Sendable {
    let writer: ContentWriter
    let report: PullFlights.Report

    /// Also true for gzip that begins with a stored block (RFC 1951, section 3.2.4), as builds write it to save time.
    private func isPlain(_ layer: BlobDescriptor) async throws(SwarmError) -> Bool {
        let start: [UInt8] = try await writer.prefix(of: layer, count: 11)
        return Compression.suffix(start).isEmpty
            || start.starts(with: [0x1f, 0x8b, 8, 0]) && (start.last ?? 6) & 6 == 0
    }

    /// Returns the layer itself unless the copy is 2% smaller, so that a pulled layer keeps its digest.
    func compress(_ layer: BlobDescriptor) async throws(SwarmError) -> BlobDescriptor {
        guard try await isPlain(layer) else { return layer }
        let meter = ProgressMeter("Compressing", layer.shortID, total: layer.size, report: report)
        let written = try await writer.write(total: 0, expected: nil, labels: [:]) { sink in
            let plain = Self.inflate(writer.pieces(of: layer, taken: { await meter.advance($0) }))
            try await Self.deflate(plain) { try await sink.write($0) }
        }
        let isLabelledPlain: Bool = MediaType.compression(ofLayer: layer.mediaType) == MediaType.Compression.none
        guard isLabelledPlain || written.size < layer.size - layer.size / 50 else { return layer }
        return BlobDescriptor(mediaType: MediaType.ociLayer + "+gzip", digest: written.digest, size: written.size)
    }

    /// The layer itself, or what it unpacks to if it begins as gzip does.
    static func inflate(_ layer: AsyncThrowingStream<[UInt8], any Error>) -> BlockingReader<[UInt8]> {
        BlockingReader(layer) { pipe in
            let plain = pipe.paced(try Compression.remove(from: pipe.read, among: [.gzip]))
            while let piece = try plain() { pipe.write(piece) }
        }
    }

    static func deflate(
        _ plain: BlockingReader<[UInt8]>, to deliver: @Sendable ([UInt8]) async throws -> Void
    ) async throws {
        let gzip = GzipDeflater()
        while let piece = try await plain.next() {
            let packed: [UInt8] = try await BlockingWork.run { () throws(SwarmError) in
                try gzip.add(piece, isLast: false)
            }
            if !packed.isEmpty { try await deliver(packed) }
        }
        try await deliver(gzip.add([], isLast: true))
    }
}

/// Sendable because its owner awaits each call before the next.
@safe private final class GzipDeflater: @unchecked Sendable {
    private static let outputBytes: Int = 256 << 10
    /// zlib keeps a pointer to the stream, so it must not move.
    private let stream: UnsafeMutablePointer<z_stream>

    init() {
        unsafe stream = .allocate(capacity: 1)
        unsafe stream.initialize(to: z_stream())
        // 31 is the largest window with the gzip wrapper. If this fails, so does every call of `deflate`.
        _ = unsafe deflateInit2_(stream, 4, Z_DEFLATED, 31, 8, 0, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
    }

    deinit {
        unsafe deflateEnd(stream)
        unsafe stream.deallocate()
    }

    func add(_ input: [UInt8], isLast: Bool) throws(SwarmError) -> [UInt8] {
        var (output, status): ([UInt8], Int32) = ([], Z_OK)
        unsafe input.withUnsafeBufferPointer { source in
            unsafe stream.pointee.next_in = UnsafeMutablePointer(mutating: source.baseAddress)
            unsafe stream.pointee.avail_in = UInt32(source.count)
            repeat {
                let part = unsafe [UInt8](unsafeUninitializedCapacity: Self.outputBytes) { target, count in
                    unsafe stream.pointee.next_out = target.baseAddress
                    unsafe stream.pointee.avail_out = UInt32(Self.outputBytes)
                    status = unsafe deflate(stream, isLast ? Z_FINISH : Z_NO_FLUSH)
                    count = Self.outputBytes - Int(unsafe stream.pointee.avail_out)
                }
                output += part
            } while unsafe stream.pointee.avail_out == 0
        }
        guard status != Z_STREAM_ERROR else { throw SwarmError(.resourceExhausted, "no memory to compress a layer") }
        return output
    }
}
