import Glibc
import Listening
package import Logging
package import NameService
import NIOCore
import NIOPosix
package import SwarmCore
import Synchronization

/// Every container's resolver at 127.0.0.11: sockets inside the namespaces, answers from the shared directory.
package actor NameServer {
    private struct Attached {
        var scope: ResolverScope
        var upstreams: [String]
        var view: ScopeBox
        var datagram: ResolverSocket
        var stream: any Channel
    }

    private let shared = SharedNames()
    private let logger: Logger
    private let namespacePath: @Sendable (String) -> String
    private let forwarder: Forwarder
    private let loop: DatagramLoop
    private var attached: [String: Attached] = [:]

    package nonisolated let host: HostResolverFile
    package nonisolated var counters: NameCounters { shared.counters }

    /// - Parameters:
    ///   - host: names the servers for containers that have none of their own.
    ///   - upstreamPort: their port, 53 but in tests.
    package init(
        host: HostResolverFile, upstreamPort: UInt16 = 53,
        namespacePath: @escaping @Sendable (String) -> String, logger: Logger
    ) throws(SwarmError) {
        self.host = host
        self.namespacePath = namespacePath
        self.logger = logger
        let datagrams = try DatagramLoop(shared)
        let connector = UpstreamConnector(port: upstreamPort, datagrams: datagrams)
        loop = datagrams
        forwarder = Forwarder(counters: shared.counters, host: host, connector: connector)
    }

    /// Names that are gone are gone before the balancer lets their containers go.
    package func replaceDirectory(_ directory: ServiceDirectory) { shared.replace(directory) }

    /// Closes the resolvers of containers that are no longer listed, so that their namespaces can go.
    package func detach(except kept: [String: ResolverScope]) {
        for id in attached.keys.filter({ kept[$0] == nil }) {
            guard let resolver = attached.removeValue(forKey: id) else { continue }
            loop.remove(resolver.datagram)
            resolver.stream.close(promise: nil)
            forwarder.removeContainer(id)
        }
    }

    /// Opens a resolver in each namespace that lacks one.
    /// - Returns: containers whose resolver cannot be had, with the reason.
    package func attach(
        _ scopes: [String: ResolverScope], upstreams: [String: [String]]
    ) async -> [String: String] {
        var failures: [String: String] = [:]
        for (id, scope) in scopes {
            let servers = upstreams[id] ?? []
            if let present = attached[id] {
                guard present.scope != scope || present.upstreams != servers else { continue }
                let (effective, own) = settings(of: id, scope, servers)
                present.view.set(effective, own)
                attached[id]?.scope = scope
                attached[id]?.upstreams = servers
                continue
            }
            do {
                attached[id] = try await open(id, scope, servers)
            } catch {
                failures[id] = "\(error)"
                logger.warning(
                    "failed to start a container's DNS resolver",
                    metadata: ["container.id": "\(id)", "error": "\(error)"])
            }
        }
        return failures
    }

    package func shutdown() { detach(except: [:]) }

    /// A container on internal networks may still query its own servers: those queries cannot leave its networks.
    private func settings(
        of id: String, _ scope: ResolverScope, _ addresses: [String]
    ) -> (ResolverScope, ContainerUpstreams?) {
        let own = ContainerUpstreams(
            containerID: id, addresses: addresses, namespace: namespacePath(id), hasEgress: scope.forwardsUpstream)
        var scope = scope
        if own != nil { scope.forwardsUpstream = true }
        return (scope, own)
    }

    private func open(_ id: String, _ scope: ResolverScope, _ upstreams: [String]) async throws -> Attached {
        let sockets = try ResolverSockets.open(inNamespace: namespacePath(id))
        let (effective, own) = settings(of: id, scope, upstreams)
        let view = ScopeBox(effective, own)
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
        return Attached(scope: scope, upstreams: upstreams, view: view, datagram: datagram, stream: stream)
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
