import Glibc
import HostSystem
import NIOCore
import NIOPosix
package import NameService
package import SwarmCore
import Synchronization

/// Every container's resolver at 127.0.0.11: sockets inside the namespaces, answers from the shared directory.
package actor NameServer {
    private struct Attached {
        var view: ScopeBox
        var datagram: ResolverSocket
        var stream: any Channel
    }

    private let shared = SharedNames()
    private let forwarder: Forwarder
    private let loop: DatagramLoop
    private var attached: [String: Attached] = [:]

    var containerIDs: [String] { Array(attached.keys) }
    package nonisolated var counters: NameCounters { shared.counters }

    /// - Parameters:
    ///   - host: names the servers for containers that have none of their own.
    ///   - upstreamPort: their port, 53 but in tests.
    ///   - share: how many distinct queries of one stack may wait for a server.
    package init(host: HostResolverFile, upstreamPort: UInt16 = 53, share: Int = 1536) throws(SwarmError) {
        let datagrams = try DatagramLoop(shared)
        let connector = UpstreamConnector(port: upstreamPort, datagrams: datagrams)
        loop = datagrams
        forwarder = Forwarder(counters: shared.counters, host: host, connector: connector, share: share)
    }

    /// Names that are gone are gone before the balancer lets their containers go.
    package func replaceDirectory(_ directory: ServiceDirectory) { shared.replace(directory) }

    /// Closes a container's resolver, so that its namespace can go.
    package func detach(_ id: String) {
        guard let resolver = attached.removeValue(forKey: id) else { return }
        loop.remove(resolver.datagram)
        resolver.stream.close(promise: nil)
        forwarder.removeContainer(id)
    }

    /// Leaves new queries to another process that has the same sockets. Those in progress are still answered.
    package func stopListening() {
        for resolver in attached.values {
            loop.remove(resolver.datagram)
            resolver.stream.close(promise: nil)
        }
    }

    /// Serves copies of `sockets`. For a container that is attached already, it only changes the settings.
    package func attach(_ id: String, _ settings: ResolverSettings, sockets: ResolverSockets) async throws {
        var scope = settings.scope
        let own = ContainerUpstreams(
            containerID: id, addresses: settings.upstreams, namespace: settings.namespace,
            hasEgress: scope.forwardsUpstream && scope.hasEgressList != true)
        // A container on internal networks may still query its own servers: those queries cannot leave its networks.
        if own != nil { scope.forwardsUpstream = true }
        if let present = attached[id] { return present.view.set(scope, own) }
        attached[id] = try await serve(sockets.duplicate(), ScopeBox(scope, own))
    }

    private func serve(_ sockets: ResolverSockets, _ view: ScopeBox) async throws -> Attached {
        let (shared, forwarder) = (self.shared, self.forwarder)
        let datagram = ResolverSocket(sockets.datagram, view, forwarder)
        let stream = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .retryingFailedAccepts()
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(IdleStateHandler(allTimeout: StreamHandler.idleTimeout))
                    try pipeline.addHandler(StreamHandler(shared: shared, view: view, forwarder: forwarder))
                }
            }
            .withBoundSocket(sockets.stream).get()
        loop.add(datagram)
        return Attached(view: view, datagram: datagram, stream: stream)
    }
}

/// Queries over TCP: two bytes of length before each message (RFC 1035 §4.2.2), several on one connection.
final class StreamHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer
    static let idleTimeout = TimeAmount.seconds(10)
    let shared: SharedNames
    let view: ScopeBox
    let forwarder: Forwarder
    private var buffer = ByteBuffer()

    init(shared: SharedNames, view: ScopeBox, forwarder: Forwarder) {
        (self.shared, self.view, self.forwarder) = (shared, view, forwarder)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        buffer.writeImmutableBuffer(unwrapInboundIn(data))
        while let length: UInt16 = buffer.getInteger(at: buffer.readerIndex),
            buffer.readableBytes >= 2 + Int(length)
        {
            buffer.moveReaderIndex(forwardBy: 2)
            answer(buffer.readBytes(length: Int(length)) ?? [], context)
        }
        buffer.discardReadBytes()
    }

    private func answer(_ bytes: [UInt8], _ context: ChannelHandlerContext) {
        let (view, start) = (self.view.current, Instant.now())
        let resolution = shared.resolve(bytes, isStream: true, scope: view.scope)
        let channel = context.channel
        func send(_ reply: [UInt8]) {
            shared.counters.local.add(reply, nanoseconds: Instant.now().nanoseconds - start.nanoseconds)
            channel.writeAndFlush(Self.framed(reply), promise: nil)
        }
        switch resolution {
        case .answer(let reply):
            shared.counters.add(answered: 1)
            send(reply)
        case .malformed(let reply):
            shared.counters.add(malformed: 1)
            send(reply)
        case .drop:
            shared.counters.add(malformed: 1)
            context.close(promise: nil)
        case .forward(let query):
            shared.counters.add(forwarded: 1)
            forwarder.forward(bytes, query, for: view, isStream: true) { reply in
                channel.writeAndFlush(Self.framed(reply), promise: nil)
            }
        }
    }

    private static func framed(_ reply: [UInt8]) -> ByteBuffer {
        var out = ByteBuffer()
        out.writeInteger(UInt16(reply.count))
        out.writeBytes(reply)
        return out
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is IdleStateHandler.IdleStateEvent { context.close(promise: nil) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
