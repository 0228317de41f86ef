import DockerAPI
import EngineHTTP
import Glibc
import NIOCore
import NIOPosix
import SwarmCore
import Synchronization

/// A connection to a port on the loopback interface of a network namespace.
final class LoopbackConnection: PortConnection {
    /// Connecting waits only if the listener's backlog is full.
    private static let connectTimeout: Duration = .seconds(5)

    /// Nil once a channel owns it.
    private let descriptor: Mutex<Int32?>

    private init(_ descriptor: Int32) { self.descriptor = Mutex(descriptor) }

    deinit { if let descriptor = descriptor.withLock({ $0 }) { close(descriptor) } }

    /// Tries 127.0.0.1, and then ::1.
    static func open(port: UInt16, in namespace: String?) async throws -> LoopbackConnection {
        try await withThrowingTaskGroup(of: LoopbackConnection?.self) { group in
            group.addTask { LoopbackConnection(try await connect(port, namespace).descriptor) }
            group.addTask {
                try await Task.sleep(for: connectTimeout)
                return nil
            }
            defer { group.cancelAll() }
            guard let connection = try await group.next() ?? nil else {
                throw SwarmError(.deadlineExceeded, "the connection was not accepted within \(connectTimeout)")
            }
            return connection
        }
    }

    private static func connect(_ port: UInt16, _ namespace: String?) async throws -> ProbeConnection {
        do throws(ProbeConnection.Failure) {
            return try await ProbeConnection.open(to: "127.0.0.1", port: port, in: namespace)
        } catch {
            if let connection = try? await ProbeConnection.open(to: "::1", port: port, in: namespace) {
                return connection
            }
            throw SwarmError(.unavailable, error.reason)
        }
    }

    func exchange(input: RequestBody, output: @escaping @Sendable ([UInt8]) async throws -> Void) async throws {
        guard let descriptor = descriptor.withLock({ $0.take() }) else { return }
        let socket = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.allowRemoteHalfClosure, value: true)
            .withConnectedSocket(descriptor) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, Never>(wrappingChannelSynchronously: channel)
                }
            }
        let channel = socket.channel
        // Cancellation alone does not end a write to a process that has stopped reading.
        try await withTaskCancellationHandler {
            try await socket.executeThenClose { inbound in
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { await Self.send(input, to: channel) }
                    defer { group.cancelAll() }
                    do {
                        for try await part in inbound { try await output(Array(part.readableBytesView)) }
                        try await output([])
                        // The channel closes when the input has ended too, or when the peer resets it.
                        try await channel.closeFuture.get()
                    } catch {
                        channel.close(promise: nil)
                        throw error
                    }
                }
            }
        } onCancel: {
            channel.close(promise: nil)
        }
    }

    private static func send(_ input: RequestBody, to channel: any Channel) async {
        do {
            for try await part in input { try await channel.writeAndFlush(part).get() }
            try await channel.close(mode: .output).get()
        } catch { channel.close(promise: nil) }
    }
}
