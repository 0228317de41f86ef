import HostSystem
import NIOCore
import NIOPosix
package import SwarmCore
import Synchronization

/// Accepts connections, and serves each in a task of its own.
package struct RelayListener: Sendable {
    /// Connections that one listener serves at once. Further ones are closed.
    package static let maximumConnections: Int = 10_000

    private final class Count: Sendable { let value: Atomic<Int> = Atomic(0) }

    private let channel: any Channel

    package var port: UInt16 { UInt16(channel.localAddress?.port ?? 0) }

    /// Listens for links. `tls` returns the node's current certificate.
    package init(
        host: String, port: UInt16, tls: @escaping @Sendable () -> LinkTLS?,
        serve: @escaping @Sendable (RelayConnection) async -> Void
    ) async throws(SwarmError) {
        let bootstrap: ServerBootstrap = Self.bootstrap(serve) { channel in
            guard let tls = tls() else { throw ChannelError.inappropriateOperationForState }
            return try RelayConnection(channel, tls: tls, isServer: true)
        }
        do { channel = try await bootstrap.bind(host: host, port: Int(port)).get() } catch {
            throw RelayConnection.unavailable(error)
        }
    }

    /// Listens for plain connections on a bound socket, which may belong to another network namespace.
    package init(
        descriptor: Int32, serve: @escaping @Sendable (RelayConnection) async -> Void
    ) async throws(SwarmError) {
        let bootstrap: ServerBootstrap = Self.bootstrap(serve) { try RelayConnection($0, tls: nil, isServer: true) }
        do { channel = try await bootstrap.withBoundSocket(descriptor).get() } catch {
            throw RelayConnection.unavailable(error)
        }
    }

    /// Accepted connections continue.
    package func close() async { try? await channel.close().get() }

    private static func bootstrap(
        _ serve: @escaping @Sendable (RelayConnection) async -> Void,
        _ make: @escaping @Sendable (any Channel) throws -> RelayConnection
    ) -> ServerBootstrap {
        let count: Count = Count()
        return ServerBootstrap(group: RelayConnection.group).retryingFailedAccepts()
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(.backlog, value: 1024)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let open: Int = count.value.add(1, ordering: .relaxed).newValue
                    channel.closeFuture.whenComplete { _ in count.value.subtract(1, ordering: .relaxed) }
                    guard open <= maximumConnections else { throw ChannelError.inappropriateOperationForState }
                    let connection: RelayConnection = try make(channel)
                    Task { await serve(connection) }
                }
            }
    }
}
