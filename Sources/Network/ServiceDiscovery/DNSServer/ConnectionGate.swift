import NIOCore

/// Stops accepting while a container has its share of connections. Further ones wait in the kernel's queue.
final class ConnectionGate: ChannelDuplexHandler {
    typealias InboundIn = any Channel
    typealias OutboundIn = Never

    private static let retryDelay = TimeAmount.milliseconds(10)

    private let pool: ElasticPool
    private let view: ScopeBox
    private var isWaiting = false

    init(_ pool: ElasticPool, view: ScopeBox) { (self.pool, self.view) = (pool, view) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let place = pool.force(for: view.current.caller)
        unwrapInboundIn(data).closeFuture.whenComplete { _ in place.release() }
        context.fireChannelRead(data)
    }

    func read(context: ChannelHandlerContext) {
        guard !isWaiting, context.channel.isActive else { return }
        guard !pool.hasRoom(for: view.current.caller) else { return context.read() }
        isWaiting = true
        context.eventLoop.assumeIsolated().scheduleTask(in: Self.retryDelay) { [channel = context.channel] in
            self.isWaiting = false
            channel.read()
        }
    }
}
