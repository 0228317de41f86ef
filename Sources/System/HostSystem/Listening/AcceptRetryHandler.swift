package import NIOCore
package import NIOPosix

/// Stops accepting while only the ``DescriptorReserve`` is left, and for a moment after `accept` fails. New clients
/// wait in the kernel's queue meanwhile.
///
/// NIO's own backoff holds back only the next read request. A failed `accept` leaves the current one pending, so the
/// event loop would retry at full speed.
final class AcceptRetryHandler: ChannelInboundHandler {
    typealias InboundIn = any Channel

    static let delay = TimeAmount.milliseconds(250)

    private let servesNodes: Bool
    private var clients: Int = 0
    private var isPaused: Bool = false

    init(servesNodes: Bool) { self.servesNodes = servesNodes }

    private var reserve: DescriptorReserve { servesNodes ? .minimal : DescriptorReserve(clients: clients) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let client: any Channel = unwrapInboundIn(data)
        // An idle listener learns of a shortage only with its next client, and there may be hundreds of listeners.
        guard servesNodes || DescriptorReserve.minimal.hasRoom else {
            pause(context.channel)
            return client.close(promise: nil)
        }
        clients += 1
        client.closeFuture.hop(to: context.eventLoop).assumeIsolated().whenComplete { _ in self.clients -= 1 }
        context.fireChannelRead(data)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if !reserve.hasRoom { pause(context.channel) }
        context.fireChannelReadComplete()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard error is IOError else { return context.fireErrorCaught(error) }
        pause(context.channel)
    }

    private func pause(_ channel: any Channel) {
        guard !isPaused, channel.isActive else { return }
        isPaused = true
        // Setting the option fails only on a closed channel, which has nothing to accept.
        try? channel.syncOptions?.setOption(.autoRead, value: false)
        channel.eventLoop.assumeIsolated().scheduleTask(in: Self.delay) {
            self.isPaused = false
            guard self.reserve.hasRoom else { return self.pause(channel) }
            try channel.syncOptions?.setOption(.autoRead, value: true)
        }
    }
}

extension ServerBootstrap {
    /// Makes the server wait while it cannot accept connections, or would take the process's last descriptors.
    /// With `servesNodes`, the clients are the swarm's nodes, which come before other clients.
    /// `handlers` are added to the listener's pipeline too.
    package func retryingFailedAccepts(
        servesNodes: Bool = false, handlers: @escaping @Sendable () -> [any ChannelHandler] = { [] }
    ) -> ServerBootstrap {
        serverChannelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                try channel.pipeline.syncOperations.addHandler(AcceptRetryHandler(servesNodes: servesNodes))
                try channel.pipeline.syncOperations.addHandlers(handlers())
            }
        }
    }
}
