import Glibc
import NIOCore
import NIOPosix

/// What a bulk connection begins with, before TLS: a TLS session cannot move to another event loop.
final class BulkPreamble: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundOut = ByteBuffer

    static let bytes: ByteBuffer = ByteBuffer(string: "SWBULK1\n")

    private let isSent: Bool
    private var received: ByteBuffer?

    /// `received` is what the listener's loop read after the preamble.
    init(isSent: Bool, received: ByteBuffer) { (self.isSent, self.received) = (isSent, received) }

    func channelActive(context: ChannelHandlerContext) {
        if isSent { context.writeAndFlush(wrapOutboundOut(Self.bytes), promise: nil) }
        context.fireChannelActive()
        guard let received: ByteBuffer = received.take(), received.readableBytes > 0 else { return }
        context.fireChannelRead(wrapInboundOut(received))
        context.fireChannelReadComplete()
    }
}

/// Looks at the first read of an accepted connection, and gives the socket away if that begins with the preamble.
final class BulkHandover: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private let bulk: BulkTransport

    init(to bulk: BulkTransport) { self.bulk = bulk }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes: ByteBuffer = unwrapInboundIn(data)
        let pipeline = context.pipeline.syncOperations
        guard bytes.readSlice(length: BulkPreamble.bytes.readableBytes) == BulkPreamble.bytes else {
            context.fireChannelRead(data)
            return pipeline.removeHandler(context: context, promise: nil)
        }
        let socket: Int32? = try? pipeline.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
            fcntl($0, F_DUPFD_CLOEXEC, 0)
        }
        // From here the close passes no TLS handler, which might write to the socket.
        context.close(promise: nil)
        if let socket, socket >= 0 { bulk.accept(socket, received: bytes) }
    }
}
