import NIOCore

/// Passes a server's HTTP/2 frames on, except for its pings beyond the first hundred.
///
/// While Go's gRPC server receives data, it sends a ping for each round trip to size its window. NIO closes a
/// connection after 200 control frames in 30 seconds, and the gRPC transport has no setting for that. The server sends
/// no ping while one is unanswered, so dropping one ends them, and the window keeps the size that it has reached.
struct PingLimiter: ByteToMessageDecoder {
    typealias InboundOut = ByteBuffer

    static let pingsMax: Int = 100
    private static let headerBytes: Int = 9
    private static let pingType: UInt32 = 6

    private var pings: Int = 0

    /// Goes in front of the channel's HTTP/2 handler.
    @Sendable static func install(on channel: any Channel) -> EventLoopFuture<Void> {
        channel.eventLoop.submit {
            try channel.pipeline.syncOperations.addHandler(ByteToMessageHandler(PingLimiter()), position: .first)
        }
    }

    mutating func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) -> DecodingState {
        // A frame begins with 24 bits of length and 8 bits of type.
        guard let start: UInt32 = buffer.getInteger(at: buffer.readerIndex),
            let frame: ByteBuffer = buffer.readSlice(length: Self.headerBytes + Int(start >> 8))
        else { return .needMoreData }
        if start & 0xff == Self.pingType {
            pings += 1
            if pings > Self.pingsMax { return .continue }
        }
        context.fireChannelRead(Self.wrapInboundOut(frame))
        return .continue
    }
}
