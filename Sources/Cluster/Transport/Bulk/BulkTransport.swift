package import ClusterSecurity
package import Logging
import NIOCore
import NIOPosix
import NIOSSL
package import SwarmCore
package import SwarmNode
import Synchronization

/// Connections for large transfers between nodes: mutual TLS on the peers' port, but on threads of their own, so that
/// they delay no Raft message.
package final class BulkTransport: Sendable {
    package struct Configuration: Sendable {
        package var defaultPort: UInt16 = 2377
        /// Accepted connections of verified nodes. A node may also open as many.
        package var connectionsMax: Int = 72
        /// Accepted connections that have not shown who they are.
        package var strangersMax: Int = 32
        package var connectTimeout: Duration = .seconds(3)
        package var handshakeTimeout: Duration = .seconds(10)
        /// A peer that sends nothing for so long, not even heartbeats, is given up.
        package var silenceMax: Duration = .seconds(30)

        package init() {}
    }

    /// Answers one connection. Its error, or its success, reaches the peer after all that it wrote. Its task is
    /// cancelled when the connection ends.
    package typealias Serve = @Sendable (BulkConnection) async throws(SwarmError) -> Void

    enum Role: Sendable { case stranger, accepted, opened }

    private struct State {
        var identity: NodeIdentity
        var channels: [ObjectIdentifier: (channel: any Channel, role: Role)] = [:]
        var isShutDown: Bool = false
        var limiter: RateLimiter = .logTopics
    }

    private static let protocols = WireProtocol(name: "swarm-bulk/1")
    /// Started by the first connection, and never shut down.
    private static let loops = MultiThreadedEventLoopGroup(numberOfThreads: 2)

    let configuration: Configuration
    let serve: Serve
    private let logger: Logger
    private let now: @Sendable () -> Timestamp
    private let state: Mutex<State>

    /// It accepts the connections of the ``PeerTransport`` that it is given to.
    package init(
        configuration: Configuration = Configuration(), identity: NodeIdentity, logger: Logger,
        now: @escaping @Sendable () -> Timestamp, serve: @escaping Serve
    ) {
        (self.configuration, self.logger, self.now, self.serve) = (configuration, logger, now, serve)
        state = Mutex(State(identity: identity))
    }

    /// Tries the addresses in order, until one leads to the node. A refusal by that node comes with the first
    /// ``BulkConnection/receive()``.
    package func open(to route: PeerRoute) async throws(SwarmError) -> BulkConnection {
        var failures: [String] = []
        for address in route.addresses where !Task.isCancelled {
            guard let endpoint = Endpoint(address, defaultPort: configuration.defaultPort) else { continue }
            let loop: any EventLoop = Self.loops.next()
            let opened = loop.makePromise(of: Result<BulkConnection, SwarmError>.self)
            bootstrap(on: loop, BulkHandler.Dial(nodeID: route.nodeID, opened: opened), received: ByteBuffer())
                .connect(to: endpoint)
                .whenFailure { opened.succeed(.failure(SwarmError(.unavailable, words($0)))) }
            do { return try await value(of: opened.futureResult) } catch { failures.append("\(endpoint): \(error)") }
        }
        let reasons: String = failures.isEmpty ? "its address is unknown" : failures.joined(separator: "; ")
        throw SwarmError(.unavailable, "node \(route.nodeID) cannot be reached: \(reasons)")
    }

    /// Open connections stay, as long as the new identity trusts their peers.
    package func replaceIdentity(_ identity: NodeIdentity) { state.withLock { $0.identity = identity } }

    package func shutdown() {
        let channels: [any Channel] = state.withLock { state in
            state.isShutDown = true
            return state.channels.values.map(\.channel)
        }
        for channel in channels { channel.close(promise: nil) }
    }

    /// Takes over an accepted socket, and what was read from it after the preamble.
    func accept(_ socket: Int32, received: ByteBuffer) {
        let loop: any EventLoop = Self.loops.next()
        loop.execute { _ = self.bootstrap(on: loop, nil, received: received).withConnectedSocket(socket) }
    }

    private func bootstrap(on loop: any EventLoop, _ dial: BulkHandler.Dial?, received: ByteBuffer) -> ClientBootstrap {
        ClientBootstrap(group: loop)
            .connectTimeout(configuration.connectTimeout.timeAmount)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            // An accepted socket has the short timeout of the peers' connections.
            .channelOption(.userTimeout, value: 0)
            .channelOption(.recvAllocator, value: BulkFrame.allocator)
            .channelInitializer { [self] channel in
                channel.eventLoop.makeCompletedFuture {
                    try admit(channel, as: dial == nil ? .stranger : .opened)
                    let contexts = try TLSContexts(state.withLock { $0.identity }, protocols: Self.protocols)
                    let handler: BulkHandler = BulkHandler(self, dial: dial)
                    let tls: NIOSSLHandler =
                        dial == nil
                        ? NIOSSLServerHandler(
                            context: contexts.server, customVerificationCallback: handler.proof.callback())
                        : try NIOSSLClientHandler(
                            context: contexts.client, serverHostname: nil,
                            customVerificationCallback: handler.proof.callback())
                    try channel.pipeline.syncOperations.addHandlers(
                        BulkPreamble(isSent: dial != nil, received: received), tls,
                        ByteToMessageHandler(BulkFrame.Decoder()), handler)
                }
            }
    }

    /// Counts the channel in that role until it closes.
    func admit(_ channel: any Channel, as role: Role) throws(SwarmError) {
        let limit: Int = role == .stranger ? configuration.strangersMax : configuration.connectionsMax
        let key: ObjectIdentifier = ObjectIdentifier(channel)
        try state.withLock { state throws(SwarmError) in
            let node: String = state.identity.principal.nodeID
            guard !state.isShutDown else { throw SwarmError(.unavailable, "node \(node) is shutting down") }
            guard state.channels.values.count(where: { $0.role == role }) < limit else {
                throw SwarmError(.unavailable, "node \(node) is busy with \(limit) other transfers")
            }
            state.channels[key] = (channel, role)
        }
        channel.closeFuture.whenComplete { _ in self.state.withLock { $0.channels[key] = nil } }
    }

    func check(negotiated: String?) throws(SwarmError) {
        guard negotiated != Self.protocols.name else { return }
        throw SwarmError(.unauthenticated, "the peer does not support \(Self.protocols)")
    }

    /// Who is at the other end.
    func judge(_ chain: [[UInt8]]?, expecting nodeID: String?, at host: String) throws(SwarmError) -> NodePrincipal {
        let identity: NodeIdentity = state.withLock { $0.identity }
        do throws(SwarmError) {
            guard let chain else { throw SwarmError(.unauthenticated, "the peer presented no certificate") }
            let verifier = PeerVerifier(trust: identity.trust, expecting: nodeID.map { .node($0) } ?? .anyNode)
            let principal: NodePrincipal = try verifier.verify(chain: chain, at: now())
            guard principal.nodeID != identity.principal.nodeID else {
                throw SwarmError(.unauthenticated, "another machine uses the certificate of node \(principal.nodeID)")
            }
            return principal
        } catch {
            if state.withLock({ $0.limiter.admits("distrust \(host)") }) {
                logger.warning(
                    "rejected a peer's connection", metadata: ["peer.address": "\(host)", "error": "\(error)"])
            }
            throw error
        }
    }
}
