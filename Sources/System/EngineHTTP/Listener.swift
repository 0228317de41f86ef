import Glibc
import HostSystem
package import Logging
import NIOCore
import NIOHTTP1
import NIOPosix
package import NIOSSL
import SwarmCore
import Synchronization

/// Serves one address. Several listeners share one router.
package struct Listener: Sendable {
    package enum Address: Sendable {
        case unix(path: String, mode: UInt32, group: UInt32?)
        case tcp(host: String, port: Int)
        /// A Unix socket that already queues connections.
        case open(path: String, descriptor: Int32)

        /// Creates a Unix socket now, to be served later.
        package static func listening(on path: String, mode: UInt32, group: UInt32?) throws -> Address {
            let descriptor = try UnixSocket.bind(path: path, mode: mode, group: group)
            listen(descriptor, Listener.backlog)
            return .open(path: path, descriptor: descriptor)
        }
    }

    let address: Address
    /// Asked for each connection, so that a certificate can be renewed.
    package var tls: (@Sendable () -> NIOSSLContext)?
    let guardian: Guardian
    let router: Router
    let encoder: ResponseEncoder
    let logger: Logger
    /// Lowers the ``ClientLimit`` for this address.
    package var maximumClients = Int.max
    package var frontend: (any Frontend)?
    /// An optional listener that cannot bind logs a warning and keeps trying. Any other one throws.
    package var isOptional = false
    private let largeHeads = LargeHeads()

    package init(
        _ address: Address, tls: NIOSSLContext? = nil, guardian: Guardian = .none, router: Router,
        commonHeaders: [(String, String)], logger: Logger
    ) {
        self.address = address
        if let tls { self.tls = { tls } }
        self.guardian = guardian
        self.router = router
        encoder = ResponseEncoder(common: commonHeaders)
        self.logger = logger
    }

    private static let backlog: Int32 = 1024
    private static let bindRetryDelay = Duration.seconds(1)

    private struct Accepted: Sendable {
        let wire: Connection.Wire
        let peer: Peer
        let presence: PeerPresence
        let client: ClientAccount
        /// Closes the connection of a client that asks nothing.
        let patience: Scheduled<Void>?
    }

    /// Clients beyond the limit get an error response if they send a request within this time.
    private static let refusalTimeout = TimeAmount.seconds(1)
    /// At most this many clients wait for that response. Further connections are closed at once.
    private static let maximumRefusals = 64
    /// How long a client from the network may take for its handshake and its first request's head, and any
    /// client for a head that it has begun.
    static let patience = TimeAmount.seconds(30)

    /// Serves until the task is cancelled; then accepts no more, ends streams, lets running requests finish.
    ///
    /// - Parameter onListening: called once, when clients can connect or an optional listener has first failed to bind.
    package func run(onListening: @Sendable () async -> Void = {}) async throws {
        var hasFailed = false
        repeat {
            do {
                let server = try await bind()
                logger.info("listening", metadata: ["address": "\(address)"])
                if !hasFailed { await onListening() }
                return await run(server)
            } catch {
                let problem = "cannot listen at \(address): check that the address is free and exists on this host"
                guard isOptional else { throw SwarmError(.failedPrecondition, problem, cause: "\(error)") }
                guard !hasFailed else { continue }
                hasFailed = true
                logger.warning(
                    "\(problem). swarmd keeps trying", metadata: ["address": "\(address)", "error": "\(error)"])
                await onListening()
            }
        } while (try? await Task.sleep(for: Self.bindRetryDelay)) != nil
    }

    private func run(_ server: NIOAsyncChannel<Accepted, Never>) async {
        let connections = Connections()
        await withTaskCancellationHandler {
            await serveAll(server, connections)
        } onCancel: {
            server.channel.close(promise: nil)
            connections.drain()
        }
        if case .unix(let path, _, _) = address { _ = unsafe unlink(path) }
    }

    private func serveAll(_ server: NIOAsyncChannel<Accepted, Never>, _ connections: Connections) async {
        // Connections outlive the cancellation of the listener for as long as their requests take.
        let acceptor = Task.detached {
            await withDiscardingTaskGroup { group in
                var isFull = false
                let refused = Connections()
                do {
                    try await server.executeThenClose { accepted in
                        for try await connection in accepted {
                            let limit = min(ClientLimit.current, maximumClients)
                            guard connections.count < limit || connections.closeOldestStranger() else {
                                // Once for each time that it is full: whoever fills it could fill the log, too.
                                if !isFull {
                                    logger.warning(
                                        "rejecting API clients: too many connections",
                                        metadata: ["connections.max": "\(limit)"])
                                }
                                isFull = true
                                connection.patience?.cancel()
                                guard refused.count < Self.maximumRefusals else {
                                    // Only this ends a wrapped channel: one that is dropped traps.
                                    try? await connection.wire.executeThenClose { _ in }
                                    continue
                                }
                                let key = refused.add(connection.wire.channel, connection.client)
                                group.addTask {
                                    await refuse(connection.wire, limit: limit)
                                    refused.remove(key)
                                }
                                continue
                            }
                            isFull = false
                            let key = connections.add(connection.wire.channel, connection.client)
                            group.addTask {
                                await serve(connection, among: connections)
                                connections.remove(key)
                            }
                        }
                    }
                } catch { logger.debug("listener ended", metadata: ["error": "\(error)"]) }
            }
        }
        await acceptor.value
    }

    private func refuse(_ wire: Connection.Wire, limit: Int) async {
        let channel = wire.channel
        let timeout = channel.eventLoop.scheduleTask(in: Self.refusalTimeout) { channel.close(promise: nil) }
        defer { timeout.cancel() }
        let response = Response.error(
            .serviceUnavailable, "swarmd serves at most \(limit) API clients at a time: close some and retry")
        try? await wire.executeThenClose { inbound in
            let parts = PartReader(inbound, of: channel)
            guard let request = try await parts.nextHead(), case .bytes(let body) = response.body else { return }
            let head = ResponseHead(
                status: response.status, headers: response.headers, framing: .length(body.readableBytes), close: true)
            try await WireSender(channel: channel).send(.whole(head, request.method == .HEAD ? ByteBuffer() : body))
            try await parts.discardAll()
        }
    }

    private func serve(_ accepted: Accepted, among connections: Connections) async {
        let connection = Connection(
            router: router, peer: accepted.peer, usesTLS: tls != nil, presence: accepted.presence,
            client: accepted.client, guardian: guardian, frontend: frontend, patience: accepted.patience,
            hasRoom: { connections.count <= DescriptorReserve.firstClients || DescriptorReserve.minimal.hasRoom })
        defer { accepted.client.close() }
        do {
            // Where its bytes come and go: a request changes threads for what it asks of others alone. Routes that may
            // wait for a disk leave the loop, see `Router.offLoop`.
            try await withTaskExecutorPreference(LoopTaskExecutor(accepted.wire.channel.eventLoop)) {
                try await connection.run(accepted.wire)
            }
        } catch {
            logger.debug("connection ended", metadata: ["error": "\(error)"])
        }
    }

    private func bind() async throws -> NIOAsyncChannel<Accepted, Never> {
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .retryingFailedAccepts()
            .serverChannelOption(.backlog, value: Self.backlog)
            // A half-closed client still wants its answer (exec: its output).
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            // Most clients send one short request and then wait. The buffer grows for those that send more.
            .childChannelOption(
                .recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 64, initial: 512, maximum: 32768)
            )
            // With the watermarks, this bounds what a connection holds of a body that nobody reads yet.
            .childChannelOption(.maxMessagesPerRead, value: 1)
        switch address {
        case .unix(let path, let mode, let group):
            let fd = try UnixSocket.bind(path: path, mode: mode, group: group)
            let server = try await bootstrap.bind(fd) { configure($0) }
            listen(fd, Self.backlog)  // NIO listens on a bound descriptor with 128, whatever the option says
            return server
        case .open(_, let fd):
            let server = try await bootstrap.bind(fd) { configure($0) }
            listen(fd, Self.backlog)
            return server
        case .tcp(let host, let port):
            return
                try await bootstrap
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .childChannelOption(.socketOption(.so_keepalive), value: 1)
                .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
                .bind(host: host, port: port) { configure($0) }
        }
    }

    private func configure(_ channel: any Channel) -> EventLoopFuture<Accepted> {
        channel.eventLoop.makeCompletedFuture {
            let presence = PeerPresence()
            let client = ClientAccount(isLocal: { if case .tcp = address { false } else { true } }())
            let decoder = WireDecoder()
            let pipeline = channel.pipeline.syncOperations
            if let tls = tls { try pipeline.addHandler(NIOSSLServerHandler(context: tls())) }
            try pipeline.addHandler(ByteToMessageHandler(decoder))
            try pipeline.addHandler(
                WireHandler(
                    decoder: decoder, encoder: encoder, presence: presence, client: client, largeHeads: largeHeads))
            let wire = try Connection.Wire(
                wrappingChannelSynchronously: channel,
                configuration: .init(
                    backPressureStrategy: .init(lowWatermark: 3, highWatermark: 4),
                    isOutboundHalfClosureEnabled: false))
            var patience: Scheduled<Void>?
            if case .tcp = address {
                patience = channel.eventLoop.scheduleTask(in: Self.patience) { channel.close(promise: nil) }
            }
            return Accepted(
                wire: wire, peer: try Peer(of: channel), presence: presence, client: client, patience: patience)
        }
    }
}

/// An event loop that runs tasks, too.
private final class LoopTaskExecutor: TaskExecutor {
    private let loop: any EventLoop

    init(_ loop: any EventLoop) { self.loop = loop }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        // The job keeps its executor alive.
        loop.execute { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}

/// The open connections of a listener, so that they can be told to end.
private final class Connections: Sendable {
    private struct State {
        var channels: [Int: (channel: any Channel, client: ClientAccount)] = [:]
        var next = 0
        var isDraining = false
    }
    /// A hijacked connection that does not end by itself is closed after this long.
    private static let deadline = TimeAmount.seconds(5)
    private let state = Mutex(State())

    func add(_ channel: any Channel, _ client: ClientAccount) -> Int {
        let (key, isDraining) = state.withLock { state in
            state.next += 1
            state.channels[state.next] = (channel, client)
            return (state.next, state.isDraining)
        }
        if isDraining { end(channel) }
        return key
    }

    var count: Int { state.withLock { $0.channels.count } }

    func remove(_ key: Int) { state.withLock { $0.channels[key] = nil } }

    /// Makes room for a new client. False if all connections belong to authenticated callers.
    func closeOldestStranger() -> Bool {
        let oldest = state.withLock { state in
            let key: Int? = state.channels.compactMap { $1.client.isStranger ? $0 : nil }.min()
            return key.flatMap { state.channels.removeValue(forKey: $0) }
        }
        oldest?.channel.close(promise: nil)
        return oldest != nil
    }

    func drain() {
        let channels = state.withLock { state in
            state.isDraining = true
            return state.channels.values.map(\.channel)
        }
        for channel in channels { end(channel) }
    }

    private func end(_ channel: any Channel) {
        channel.pipeline.fireUserInboundEventTriggered(ShouldDrain())
        channel.eventLoop.scheduleTask(in: Self.deadline) { channel.close(promise: nil) }
    }
}

extension Peer {
    /// The kernel's `struct ucred`, which Swift's Glibc module does not show.
    private struct Credentials {
        var pid: Int32 = 0
        var uid: UInt32 = 0
        var gid: UInt32 = 0
    }

    init(of channel: any Channel) throws {
        guard case .unixDomainSocket? = channel.localAddress,
            let options = channel as? any SocketOptionProvider
        else {
            self = .tcp(channel.remoteAddress?.description ?? "")
            return
        }
        var peer = Peer.tcp("")
        // On the channel's own event loop the future is complete at once.
        let future: EventLoopFuture<Credentials> = options.unsafeGetSocketOption(
            level: .socket, name: .init(rawValue: SO_PEERCRED))
        future.assumeIsolated().whenSuccess { peer = .unix(uid: $0.uid, gid: $0.gid, pid: $0.pid) }
        self = peer
    }
}
