import NIOCore
import SwarmCore

/// Estimates what the gRPC library holds for a connection, from the headers of its HTTP/2 frames.
///
/// The library buffers a call's data before any handler sees it, and has no limit for all calls together.
struct StreamLedger {
    /// The buffers of a tunnel and its channels.
    static let connectionBytes = 64 << 10
    /// The channel, tasks and headers of a call.
    static let streamBytes = 24 << 10
    /// A stream's window and queued messages hold about this much at most, however much passes through them.
    static let bufferedBytesMax = 4 << 20
    /// HTTP/2's default, which neither end of ours raises.
    private static let frameBytesMax = 16 << 10

    private enum Kind: UInt8 { case data = 0, headers = 1, reset = 3, continuation = 9 }

    private struct Frame {
        var length: Int
        /// Nil for a frame that adds nothing to a stream.
        var kind: Kind?
        var endsStream: Bool
        var stream: UInt32
    }

    /// Finds the frames in one direction.
    private struct Scanner {
        static let clientPrefaceBytes = 24
        private static let headerBytes = 9

        var bytesToSkip: Int
        var header = ByteBuffer()

        mutating func next(in bytes: inout ByteBuffer) -> Frame? {
            let skipped = min(bytesToSkip, bytes.readableBytes)
            bytes.moveReaderIndex(forwardBy: skipped)
            bytesToSkip -= skipped
            let wanted = min(Self.headerBytes - header.readableBytes, bytes.readableBytes)
            header.writeImmutableBuffer(bytes.readSlice(length: wanted) ?? ByteBuffer())
            guard let (start, flags, stream) = header.readMultipleIntegers(as: (UInt32, UInt8, UInt32).self) else {
                return nil
            }
            header.clear()
            bytesToSkip = Int(start >> 8)
            let kind = Kind(rawValue: UInt8(start & 0xff))
            return Frame(
                length: bytesToSkip, kind: kind, endsStream: flags & 1 == 1 && (kind == .data || kind == .headers),
                stream: stream & 0x7fff_ffff)
        }
    }

    private struct Stream {
        var buffered = 0
        var hasEnded = (inbound: false, outbound: false)
    }

    private(set) var bytes = connectionBytes
    private(set) var lastStream: UInt32 = 0
    private let facingClient: Bool
    private var inbound: Scanner
    private var outbound: Scanner
    private var streams: [UInt32: Stream] = [:]

    init(facingClient: Bool) {
        self.facingClient = facingClient
        inbound = Scanner(bytesToSkip: facingClient ? Scanner.clientPrefaceBytes : 0)
        outbound = Scanner(bytesToSkip: facingClient ? 0 : Scanner.clientPrefaceBytes)
    }

    mutating func didReceive(_ data: ByteBuffer) throws(SwarmError) {
        var rest = data
        while let frame = inbound.next(in: &rest) {
            guard frame.length <= Self.frameBytesMax else {
                throw SwarmError(.invalidArgument, "an HTTP/2 frame exceeds the limit of \(Self.frameBytesMax) bytes")
            }
            count(frame, isInbound: true)
        }
    }

    mutating func didSend(_ data: ByteBuffer) {
        var rest = data
        while let frame = outbound.next(in: &rest) { count(frame, isInbound: false) }
    }

    private mutating func count(_ frame: Frame, isInbound: Bool) {
        if frame.kind == .headers, isInbound == facingClient, frame.stream > lastStream {
            (lastStream, streams[frame.stream]) = (frame.stream, Stream())
            bytes += Self.streamBytes
        }
        guard frame.kind != nil, var stream = streams.removeValue(forKey: frame.stream) else { return }
        // A buffer may be twice as large as its content.
        let added = isInbound ? min(2 * frame.length, Self.bufferedBytesMax - stream.buffered) : 0
        stream.buffered += added
        bytes += added
        if frame.endsStream, isInbound { stream.hasEnded.inbound = true }
        if frame.endsStream, !isInbound { stream.hasEnded.outbound = true }
        if frame.kind == .reset || stream.hasEnded == (true, true) {
            bytes -= Self.streamBytes + stream.buffered
        } else {
            streams[frame.stream] = stream
        }
    }
}
