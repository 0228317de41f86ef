import NIOCore
import NIOPosix
import SwarmClient
import SwarmCore
import Synchronization

/// One `[LOCAL:]PORT` of `service port-forward`.
package struct PortPair: Sendable, Equatable {
    /// 0 lets the kernel choose.
    package var local: UInt16
    package var remote: UInt16

    package init(_ text: String) throws(CommandFailure) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, let remote = parts.last.flatMap({ UInt16($0) }), remote > 0,
            let local = parts[0].isEmpty ? 0 : UInt16(parts[0])
        else {
            throw CommandFailure(
                "invalid port \(text.debugDescription): write PORT, LOCAL:PORT or :PORT, with numbers from 1 to 65535")
        }
        (self.local, self.remote) = (local, remote)
    }
}

/// `swarmctl service port-forward`.
final class PortForward: Sendable {
    private typealias Connection = NIOAsyncChannel<ByteBuffer, Never>
    private typealias Server = NIOAsyncChannel<Connection, Never>

    private static let maximumConnections = 128

    static let command = Command(
        "port-forward", "Forward local TCP ports to a task of a service, on any node",
        usage: "[OPTIONS] SERVICE[.SLOT] [LOCAL:]PORT...", arguments: .atLeast(2),
        flags: [Flag("address", .string, "Local IP address to listen on", default: "\"127.0.0.1\"")]
    ) { invocation in
        let pairs = try invocation.arguments.dropFirst().map { try PortPair($0) }
        let selection = ServiceTasks(invocation.arguments[0])
        let forward = PortForward(selection, try await selection.best(invocation.client), invocation)
        try await forward.run(pairs, at: invocation.flag("address") ?? "127.0.0.1")
    }

    private let selection: ServiceTasks
    private let client: EngineClient
    private let console: Console
    private let task: Mutex<RunningTask>
    private let connections = Atomic(0)

    private init(_ selection: ServiceTasks, _ task: RunningTask, _ invocation: Invocation) {
        (self.selection, client, console) = (selection, invocation.client, invocation.console)
        self.task = Mutex(task)
    }

    private static func path(_ task: RunningTask) -> String { "/swarmd/containers/\(task.containerID)/port-forward" }

    /// Returns only with an error.
    private func run(_ pairs: [PortPair], at address: String) async throws {
        let first = task.withLock { $0 }
        _ = try await client.bytes(.get, Self.path(first))
        try await withThrowingTaskGroup(of: Void.self) { group in
            for pair in pairs {
                let server = try await listen(at: address, port: pair.local)
                let host = address.contains(":") ? "[\(address)]" : address
                let port = server.channel.localAddress?.port ?? 0
                console.print("Forwarding \(host):\(port) to port \(pair.remote) of \(first.name) on \(first.hostname)")
                console.flush()
                group.addTask { try await self.accept(from: server, for: pair.remote) }
            }
            for try await _ in group {}
        }
    }

    private func listen(at address: String, port: UInt16) async throws -> Server {
        guard let local = try? SocketAddress(ipAddress: address, port: Int(port)) else {
            throw CommandFailure("invalid --address \(address.debugDescription): must be an IP address")
        }
        do {
            return try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .childChannelOption(.allowRemoteHalfClosure, value: true)
                .bind(to: local) { channel in
                    channel.eventLoop.makeCompletedFuture { try Connection(wrappingChannelSynchronously: channel) }
                }
        } catch let error as IOError {
            throw CommandFailure(
                "cannot listen on port \(port) of \(address): \(LocalFile.reason(error.errnoCode)). "
                    + "Choose another local port with LOCAL:PORT")
        }
    }

    private func accept(from server: Server, for port: UInt16) async throws {
        try await server.executeThenClose { accepted in
            try await withThrowingDiscardingTaskGroup { group in
                for try await connection in accepted {
                    group.addTask {
                        do { try await self.serve(connection, port) } catch {
                            // The group throws the error only when this loop has ended.
                            server.channel.close(promise: nil)
                            throw error
                        }
                    }
                }
            }
        }
    }

    /// A failed connection is reported. Only the loss of the caller's rights ends the command.
    private func serve(_ connection: Connection, _ port: UInt16) async throws {
        let count = connections.add(1, ordering: .relaxed).newValue
        defer { connections.subtract(1, ordering: .relaxed) }
        do {
            try await connection.executeThenClose { inbound in
                guard count <= Self.maximumConnections else {
                    throw SwarmError(.resourceExhausted, "at most \(Self.maximumConnections) connections are forwarded")
                }
                let current = task.withLock { $0 }
                do { try await forward(inbound, connection.channel, to: current, port) } catch let error as SwarmError {
                    // Only the request fails with this type, so no byte has been passed on yet.
                    guard let next = await replacement(for: current) else { throw error }
                    try await forward(inbound, connection.channel, to: next, port)
                }
            }
        } catch let error as SwarmError {
            if error.code == .permissionDenied || error.code == .unauthenticated { throw error }
            console.complain(error.message)
        } catch {
            // Either end may reset its connection.
        }
    }

    /// Another task that the argument names, if this one no longer runs.
    private func replacement(for old: RunningTask) async -> RunningTask? {
        guard let tasks = try? await selection.all(client), !tasks.contains(old), let next = tasks.first else {
            return nil
        }
        if task.withLock({ exchange(&$0, with: next) }) != next {
            console.complain("Now forwarding to \(next.name) on \(next.hostname)")
        }
        return next
    }

    private func forward(
        _ inbound: NIOAsyncChannelInboundStream<ByteBuffer>, _ local: any Channel, to task: RunningTask, _ port: UInt16
    ) async throws {
        let query: Query = ["port": String(port)]
        try await ExecConnection.start(Self.path(task), query, of: client, body: [String: String]()) { stream in
            try await withThrowingTaskGroup(of: Bool.self) { group in
                group.addTask {
                    for try await part in inbound {
                        // The task may have answered and closed. Its answer must still arrive.
                        guard (try? await stream.write(part)) != nil else { break }
                    }
                    stream.finish()
                    return false
                }
                group.addTask {
                    try await self.deliver(stream, to: local)
                    return true
                }
                defer { group.cancelAll() }
                while try await group.next() == false {}
            }
        }
    }

    /// An empty frame is the end of the task's output.
    private func deliver(_ stream: RawStream, to local: any Channel) async throws {
        var (stream, splitter) = (stream, FrameSplitter())
        var next: [UInt8]? = stream.first
        while let bytes = next {
            for frame in splitter.frames(adding: bytes) {
                if frame.stream == .systemError {
                    console.writeError(bytes: frame.bytes)
                } else if frame.bytes.isEmpty {
                    try await local.close(mode: .output).get()
                } else {
                    try await local.writeAndFlush(ByteBuffer(bytes: frame.bytes)).get()
                }
            }
            next = try await stream.next()
        }
    }
}
