import FoundationEssentials
import Glibc
import NIOCore
import NIOPosix
import NIOSSL
package import SwarmCore

/// A TCP connection that can be joined to another one: a link over TLS, or a plain connection of a container.
///
/// Its owner must end it with ``join(_:)``, ``close()`` or ``abort()``.
package struct RelayConnection: Sendable {
    /// The relay's own threads. Traffic must not delay the API or DNS.
    static let group: MultiThreadedEventLoopGroup = MultiThreadedEventLoopGroup(
        numberOfThreads: min(System.coreCount, 4))

    /// Starts those threads, which otherwise start with the first connection.
    package static func startEventLoops() { _ = group }

    private let channel: any Channel
    private let handler: NIOLoopBound<RelayHandler>

    /// Sets up a new channel, on its event loop.
    init(_ channel: any Channel, tls: LinkTLS?, isServer: Bool) throws {
        let handler: RelayHandler = RelayHandler(isLink: tls != nil)
        try SocketSettings.prepare(channel, isLink: tls != nil)
        if let tls {
            try channel.pipeline.syncOperations.addHandler(
                tls.handler(isServer: isServer) { [weak handler] in handler?.chain = $0 })
        }
        try channel.pipeline.syncOperations.addHandler(handler)
        (self.channel, self.handler) = (channel, NIOLoopBound(handler, eventLoop: channel.eventLoop))
    }

    /// Opens a link. To join it to `sibling` later, it must be opened beside it.
    package static func dial(
        _ host: String, port: UInt16, tls: LinkTLS, beside sibling: RelayConnection?, timeout: Duration
    ) async throws(SwarmError) -> RelayConnection {
        do {
            return try await ClientBootstrap(group: sibling?.channel.eventLoop ?? group.next())
                .connectTimeout(TimeAmount(timeout))
                .connect(host: host, port: Int(port)) { channel in
                    channel.eventLoop.makeCompletedFuture { try RelayConnection(channel, tls: tls, isServer: false) }
                }
        } catch { throw unavailable(error) }
    }

    /// Takes over a connected socket.
    package static func adopt(
        _ descriptor: Int32, beside sibling: RelayConnection
    ) async throws(SwarmError) -> RelayConnection {
        do {
            return try await ClientBootstrap(group: sibling.channel.eventLoop).withConnectedSocket(descriptor) { new in
                new.eventLoop.makeCompletedFuture { try RelayConnection(new, tls: nil, isServer: false) }
            }
        } catch { throw unavailable(error) }
    }

    package var remoteAddress: String { channel.remoteAddress?.ipAddress ?? "" }

    /// Where a redirected client meant to connect.
    package func originalDestination() async -> (address: IPv4Address, port: UInt16)? {
        await SocketSettings.originalDestination(of: channel)
    }

    /// Returns the other side's certificates, leaf first. It holds the leaf's key; nothing else has been verified.
    package func handshake(timeout: Duration) async throws(SwarmError) -> [[UInt8]] {
        try await wait(timeout) { $0.isHandshakeComplete ? $0.chain : nil }
    }

    package func send(_ message: some Encodable) {
        guard let data = try? JSONEncoder().encode(message) else { return abort() }
        perform {
            $0.send(ByteBuffer(bytes: data))
            $0.flushOutput()
        }
    }

    package func receive<Message: Decodable>(
        _ type: Message.Type, limit: Int, timeout: Duration
    ) async throws(SwarmError) -> Message {
        let frame: ByteBuffer = try await wait(timeout) { try $0.takeFrame(limit: limit) }
        guard let message = try? JSONDecoder().decode(type, from: Data(frame.readableBytesView)) else {
            throw SwarmError(.invalidArgument, "a message between the swarms is malformed, or from a newer swarmd")
        }
        return message
    }

    /// From now on, each connection's input is the other's output.
    package func join(_ other: RelayConnection) { perform { $0.join(other.handler.value) } }

    package func close() { perform { $0.close() } }

    /// Resets this connection, and the one that it is joined to.
    package func abort() { perform { $0.abort() } }

    /// Returns once this connection, and the one that it is joined to, have ended.
    package func finished() async {
        await withCheckedContinuation { continuation in perform { $0.onFinish = { continuation.resume() } } }
    }

    private func perform(_ body: @escaping @Sendable (RelayHandler) -> Void) {
        channel.eventLoop.execute { body(handler.value) }
    }

    /// Reads until `poll` has a value. One caller at a time.
    private func wait<Value: Sendable>(
        _ timeout: Duration, until poll: @escaping @Sendable (RelayHandler) throws -> Value?
    ) async throws(SwarmError) -> Value {
        let promise: EventLoopPromise<Value> = channel.eventLoop.makePromise()
        perform { handler in
            let timer: Scheduled<Void> = channel.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(timeout)) {
                handler.onEvent = nil
                promise.fail(ChannelError.connectTimeout(TimeAmount(timeout)))
            }
            func check() {
                let result: Result<Value?, any Error> = Result { try poll(handler) }
                if case .success(nil) = result, !handler.isClosed { return }
                handler.onEvent = nil
                timer.cancel()
                promise.completeWith(
                    result.flatMap { $0.map { .success($0) } ?? .failure(handler.failure ?? ChannelError.eof) })
            }
            handler.onEvent = check
            check()
        }
        do { return try await promise.futureResult.get() } catch { throw Self.unavailable(error) }
    }

    static func unavailable(_ error: any Error) -> SwarmError {
        error as? SwarmError ?? SwarmError(.unavailable, "\(error)")
    }
}
