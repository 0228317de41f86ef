package import NIOCore

/// Passes a peer's HTTP/2 frames on, except for its pings beyond the first hundred.
///
/// While Go's gRPC library receives data, it sends a ping for each round trip to size its window. NIO closes a
/// connection after 200 control frames in 30 seconds, and the gRPC transport has no setting for that. The peer sends
/// no ping while one is unanswered, so dropping one ends them, and the window keeps the size that it has reached.
package struct PingLimiter: ByteToMessageDecoder {
    package typealias InboundOut = ByteBuffer

    static let pingsMax: Int = 100
    private static let headerBytes: Int = 9
    private static let pingType: UInt32 = 6

    private static let clientPrefaceBytes: Int = 24

    private var pings: Int = 0
    private var awaitsPreface: Bool = false

    /// Goes in front of the channel's HTTP/2 handler.
    package static func install(on channel: any Channel, facingClient: Bool = false) -> EventLoopFuture<Void> {
        channel.eventLoop.submit {
            let limiter = PingLimiter(awaitsPreface: facingClient)
            try channel.pipeline.syncOperations.addHandler(ByteToMessageHandler(limiter), position: .first)
        }
    }

    package mutating func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) -> DecodingState {
        if awaitsPreface {
            guard let preface = buffer.readSlice(length: Self.clientPrefaceBytes) else { return .needMoreData }
            awaitsPreface = false
            context.fireChannelRead(Self.wrapInboundOut(preface))
        }
        // A frame begins with 24 bits of length, 8 bits of type, and flags. The lowest flag marks a ping's answer.
        guard let start: UInt32 = buffer.getInteger(at: buffer.readerIndex),
            let frame: ByteBuffer = buffer.readSlice(length: Self.headerBytes + Int(start >> 8))
        else { return .needMoreData }
        if start & 0xff == Self.pingType, frame.getInteger(at: 4, as: UInt8.self).map({ $0 & 1 }) == 0 {
            pings += 1
            if pings > Self.pingsMax { return .continue }
        }
        context.fireChannelRead(Self.wrapInboundOut(frame))
        return .continue
    }
}
