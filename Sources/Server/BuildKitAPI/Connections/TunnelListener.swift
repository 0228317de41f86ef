import GRPCNIOTransportHTTP2TransportServices
import Glibc
import NIOCore
import NIOPosix

/// Makes a tunnel the only connection of a gRPC server.
struct TunnelListener: HTTP2ServerTransport.ListenerFactory {
    typealias Connection = HTTP2ServerTransport.ConnectionConfigurator.ConnectionChannel

    let tunnel: Tunnel

    var eventLoopGroup: any EventLoopGroup { .singletonMultiThreadedEventLoopGroup }

    /// The library takes its connections from a channel. This one has no address, so nothing else can reach it.
    func makeListeningChannel(
        listenerConfigurator: HTTP2ServerTransport.ListenerConfigurator,
        connectionConfigurator: HTTP2ServerTransport.ConnectionConfigurator
    ) async throws -> NIOAsyncChannel<Connection, Never> {
        let connection: Connection = try await tunnel.connect(facingClient: true) {
            connectionConfigurator.configure(channel: $0, tls: .none)
        }
        let descriptor: Int32 = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw IOError(errnoCode: errno, reason: "socket") }
        // NIO's asynchronous form of this call fails for datagram sockets.
        let listener: NIOAsyncChannel<Connection, Never> = try await DatagramBootstrap(group: eventLoopGroup)
            .withBoundSocket(descriptor).flatMapThrowing { try NIOAsyncChannel(wrappingChannelSynchronously: $0) }.get()
        listener.channel.pipeline.fireChannelRead(connection)
        listener.channel.pipeline.fireChannelReadComplete()
        return listener
    }
}
