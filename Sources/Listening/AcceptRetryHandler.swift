import NIOCore
package import NIOPosix

/// Stops accepting for a moment after `accept` fails, as it does when the process has no descriptor left.
///
/// NIO's own backoff holds back only the next read request. A failed `accept` leaves the current one pending, so the
/// event loop would retry at full speed.
final class AcceptRetryHandler: ChannelInboundHandler {
    typealias InboundIn = any Channel

    static let delay = TimeAmount.milliseconds(250)

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard error is IOError else { return context.fireErrorCaught(error) }
        let channel = context.channel
        // Setting the option fails only on a closed channel, which has nothing to accept.
        try? channel.syncOptions?.setOption(.autoRead, value: false)
        channel.eventLoop.scheduleTask(in: Self.delay) { try channel.syncOptions?.setOption(.autoRead, value: true) }
    }
}

extension ServerBootstrap {
    /// Makes the server wait between attempts while it cannot accept connections.
    package func retryingFailedAccepts() -> ServerBootstrap {
        serverChannelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                try channel.pipeline.syncOperations.addHandler(AcceptRetryHandler())
            }
        }
    }
}
