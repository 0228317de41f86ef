package import GRPCCore
package import GRPCNIOTransportHTTP2TransportServices
import NIOCore
import NIOPosix
import SwarmCore
import Synchronization

/// Carries gRPC calls over a Unix socket. It connects on first use, and again after the connection is lost.
///
/// gRPC's own POSIX transport would add a second copy of BoringSSL to the build, for TLS that this socket does not use.
package final class ContainerdTransport: ClientTransport {
    package typealias Bytes = GRPCNIOTransportBytes

    /// NIO closes a connection that receives 200 pings or stream resets in a short time, and Go's server can send one
    /// of each for a call. So later calls get a new connection.
    static let callsPerConnection: Int = 80
    private static let reconnectBackoff: Backoff = Backoff(initial: .milliseconds(50), maximum: .seconds(2))

    private struct State {
        var connection: Connection?
        var calls: Int = 0
        var isShutDown: Bool = false
    }

    private let address: NIOCore.SocketAddress
    private let gate: CallGate
    private let state: Mutex<State> = Mutex(State())
    private let lifetime: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation) =
        AsyncStream.makeStream()

    init(socket: String, gate: CallGate = CallGate()) throws {
        address = try NIOCore.SocketAddress(unixDomainSocketPath: socket)
        self.gate = gate
    }

    package var retryThrottle: RetryThrottle? { nil }
    package func config(forMethod descriptor: MethodDescriptor) -> MethodConfig? { nil }

    /// Returns at shutdown. The calls open the connections.
    package func connect() async {
        for await _ in lifetime.stream {}
    }

    package func beginGracefulShutdown() {
        state.withLock { $0 = State(isShutDown: true) }
        lifetime.continuation.finish()
    }

    /// A call with `waitForReady` tries to connect until its deadline cancels it. One that has begun is not repeated.
    package func withStream<Value: Sendable>(
        descriptor: MethodDescriptor, options: CallOptions,
        _ closure: (RPCStream<Inbound, Outbound>, ClientContext) async throws -> Value
    ) async throws -> Value {
        let kind: CallGate.Kind = CallGate.Kind(descriptor)
        try await gate.enter(kind, timeout: options.timeout)
        defer { gate.leave(kind) }
        var backoff: Backoff = Self.reconnectBackoff
        var generator: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        while !state.withLock({ $0.isShutDown }) {
            var hasBegun: Bool = false
            do {
                let connection: Connection = try await nextConnection()
                defer { withExtendedLifetime(connection) {} }
                return try await connection.transport.withStream(descriptor: descriptor, options: options) {
                    hasBegun = true
                    return try await closure($0, $1)
                }
            } catch let error where !hasBegun && !(error is CancellationError) {
                state.withLock { $0.connection = nil }
                guard options.waitForReady == true else {
                    throw RPCError(code: .unavailable, message: "cannot connect to \(address.pathname ?? ""): \(error)")
                }
                try await Task.sleep(for: backoff.next(using: &generator))
            }
        }
        throw RPCError(code: .unavailable, message: "the client is shut down")
    }

    /// Calls that find no connection at the same time each open one, and the last is kept.
    private func nextConnection() async throws -> Connection {
        let existing: Connection? = state.withLock { state in
            state.calls += 1
            return state.calls <= Self.callsPerConnection ? state.connection : nil
        }
        if let existing, existing.isOpen { return existing }
        let connection: Connection = try await Connection(to: address)
        state.withLock { state in
            if !state.isShutDown { state = State(connection: connection, calls: 1) }
        }
        return connection
    }

    /// Closes when neither the transport nor a call holds it.
    private final class Connection: Sendable {
        private let channel: (any Channel)?
        let transport: HTTP2ClientTransport.WrappedChannel

        init(to address: NIOCore.SocketAddress) async throws {
            let connected: Mutex<(any Channel)?> = Mutex(nil)
            var configuration: HTTP2ClientTransport.WrappedChannel.Config = .defaults
            // containerd's Go server refuses an authority that is a path.
            configuration.http2.authority = "localhost"
            configuration.channelDebuggingCallbacks.onCreateHTTP2Stream = LateWriteGuard.install
            transport = try await .wrapping(config: configuration) { configure in
                let bootstrap: ClientBootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                return try await bootstrap.connect(to: address) { channel in
                    connected.withLock { $0 = channel }
                    return PingLimiter.install(on: channel).flatMap { configure(channel) }
                }
            }
            channel = connected.withLock { $0 }
            // Ends when the channel closes. The calls report why it did.
            Task { [transport] in try? await transport.connect() }
        }

        var isOpen: Bool { channel?.isActive == true }

        deinit { channel?.close(promise: nil) }
    }
}
