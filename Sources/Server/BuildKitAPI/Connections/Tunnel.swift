import ContainerdRuntime
import EngineHTTP
import Glibc
import NIOCore
import NIOPosix
import SwarmCore

/// Gives the gRPC library a channel for bytes that arrive another way: on an upgraded connection, or inside a call.
///
/// The channel is one end of a socket pair, and the tunnel copies to and from the other.
struct Tunnel: Sendable {
    /// A client that answers no ping for this long is gone.
    static let silenceMax: Duration = .seconds(300)
    static let pingInterval: Duration = .seconds(60)

    private let descriptor: Int32
    private let memory: CallerMemory
    private let closing: AsyncStream<Void>.Continuation

    /// Returns when either side has ended. `use` must call ``connect(facingClient:_:)`` once, before all else.
    static func run(
        from input: some AsyncSequence<ByteBuffer, any Error> & Sendable, to output: BodyWriter,
        within memory: CallerMemory, _ use: @escaping @Sendable (Tunnel) async throws -> Void
    ) async throws {
        var ends: [Int32] = [-1, -1]
        guard unsafe socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw SwarmError(.unavailable, "swarmd is short of file descriptors: close some API clients and retry")
        }
        let outer: NIOAsyncChannel<ByteBuffer, ByteBuffer>
        do {
            outer = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
                .withConnectedSocket(ends[0]) { channel in
                    channel.eventLoop.makeCompletedFuture { try NIOAsyncChannel(wrappingChannelSynchronously: channel) }
                }
        } catch {
            close(ends[1])
            throw error
        }
        let (closed, closing) = AsyncStream<Void>.makeStream()
        let tunnel = Tunnel(descriptor: ends[1], memory: memory, closing: closing)
        // NIO stops the process if a cancelled server drops a stream that is still open. So the channel closes first.
        let user = Task {
            defer { outer.channel.close(promise: nil) }
            try await firstToEnd(
                { try await use(tunnel) }, { for await _ in closed {} })
        }
        try? await outer.executeThenClose { inbound, outbound in
            try await firstToEnd(
                { for try await bytes in input { try await outbound.write(bytes) } },
                {
                    defer { outer.channel.close(promise: nil) }
                    for try await bytes in inbound { try await output.write(bytes) }
                })
        }
        try await user.value
    }

    /// What `configure` returns lives at least as long as the channel.
    func connect<Pipeline: Sendable>(
        facingClient: Bool, _ configure: @escaping @Sendable (any Channel) -> EventLoopFuture<Pipeline>
    ) async throws -> Pipeline {
        try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup).withConnectedSocket(descriptor) {
            channel in
            let pipeline = PingLimiter.install(on: channel, facingClient: facingClient).flatMapThrowing {
                // HTTP/2's flow control holds back only data. A peer that reads nothing could pile up all other frames.
                let limits: [any ChannelHandler] = [
                    BackPressureHandler(), StreamMeter(memory, facingClient: facingClient),
                ]
                try channel.pipeline.syncOperations.addHandlers(limits, position: .first)
            }.flatMap { configure(channel) }
            channel.closeFuture.whenComplete { _ in withExtendedLifetime(pipeline) { closing.finish() } }
            return pipeline
        }
    }
}

/// Runs both, and cancels the one that is left when the other ends.
func firstToEnd<Value: Sendable>(
    _ one: @escaping @Sendable () async throws -> Value, _ other: @escaping @Sendable () async throws -> Value
) async throws -> Value {
    try await withThrowingTaskGroup(of: Value.self) { group in
        group.addTask(operation: one)
        group.addTask(operation: other)
        defer { group.cancelAll() }
        guard let value = try await group.next() else { throw CancellationError() }
        return value
    }
}
