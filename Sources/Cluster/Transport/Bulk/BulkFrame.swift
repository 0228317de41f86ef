import NIOCore
import SwarmCore

/// What goes over a bulk connection: four bytes of the body's length, one byte of kind, a body.
///
/// Unlike a ``Frame``, it keeps the body in the buffer that it arrived in.
struct BulkFrame {
    enum Kind: UInt8 {
        /// Bytes of the stream.
        case data = 1
        /// Four bytes: so much more of the stream has been passed on, and may be sent.
        case credit = 2
        case message = 3
        case heartbeat = 4
        /// The program at the sender's end has worked.
        case work = 5
        /// The listener's last frame but for heartbeats: empty, or an error.
        case end = 6
    }

    struct Decoder: NIOSingleStepByteToMessageDecoder {
        typealias InboundOut = BulkFrame

        func decode(buffer: inout ByteBuffer) throws(SwarmError) -> BulkFrame? {
            guard let length: UInt32 = buffer.getInteger(at: buffer.readerIndex),
                let code: UInt8 = buffer.getInteger(at: buffer.readerIndex + 4)
            else { return nil }
            guard length <= bodyBytesMax, let kind = Kind(rawValue: code) else {
                throw SwarmError(.invalidArgument, "received an invalid frame of kind \(code) and \(length) bytes")
            }
            guard let body: ByteBuffer = buffer.getSlice(at: buffer.readerIndex + 5, length: Int(length))
            else { return nil }
            buffer.moveReaderIndex(forwardBy: 5 + Int(length))
            return BulkFrame(kind: kind, body: body)
        }

        func decodeLast(buffer: inout ByteBuffer, seenEOF: Bool) throws(SwarmError) -> BulkFrame? {
            try decode(buffer: &buffer)
        }
    }

    static let bodyBytesMax: Int = 256 << 10
    /// No read is larger than a body.
    static var allocator: AdaptiveRecvByteBufferAllocator {
        AdaptiveRecvByteBufferAllocator(minimum: 2 << 10, initial: 16 << 10, maximum: bodyBytesMax)
    }

    var kind: Kind
    var body: ByteBuffer = ByteBuffer()

    var header: ByteBuffer {
        var header: ByteBuffer = ByteBuffer()
        header.writeMultipleIntegers(UInt32(body.readableBytes), kind.rawValue)
        return header
    }
}
