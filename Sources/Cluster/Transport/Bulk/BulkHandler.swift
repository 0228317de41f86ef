import ClusterSecurity
import Glibc
import NIOCore
import NIOPosix
import NIOTLS
import SwarmCore
import SwarmWire
import Synchronization

/// One bulk connection on its event loop. It copies between TLS and a local socket pair.
///
/// The stream is limited by credit, as in SSH, rather than by TCP: so the connection is always read, and heartbeats
/// arrive however long a program leaves its stream unread.
final class BulkHandler: ChannelInboundHandler {
    typealias InboundIn = BulkFrame
    typealias OutboundOut = ByteBuffer

    struct Dial: Sendable {
        var nodeID: String
        var opened: EventLoopPromise<Result<BulkConnection, SwarmError>>
    }

    /// Bytes of the stream that may be under way in one direction.
    private static let window: Int = 2 << 20
    /// A sender overshoots by its last reads, and by its socket's buffer when the stream ends.
    private static let unwrittenMax: Int = 3 * window
    private static let socketBufferBytes: Int32 = 256 << 10
    private static let heartbeatsPerSilence: Int = 6

    let proof: PeerProof = PeerProof()
    private let transport: BulkTransport
    /// The node that was dialled; nil on the listener.
    private let dialled: String?
    /// Dropped once it is fulfilled, because the connection in it holds this handler.
    private var opened: EventLoopPromise<Result<BulkConnection, SwarmError>>?
    private let inbox: BulkConnection.Inbox = BulkConnection.Inbox()
    private var context: ChannelHandlerContext?
    private var host: String = "unknown"
    private var peer: NodePrincipal?
    /// This end of the socket pair, while it is open.
    private var local: (any Channel)?
    private var serving: Task<Void, Never>?
    private var timer: Scheduled<Void>?
    private var lastReceived: NIODeadline = .now()
    /// Sent and not yet credited; received and not yet written; written and not yet credited.
    private var (unconfirmed, unwritten, owed): (Int, Int, Int) = (0, 0, 0)
    /// The listener's result, while it waits for the end of the local stream.
    private var lastFrame: BulkFrame?
    private var endSentAt: NIODeadline?
    /// Whether frames are ignored: after the end, a refusal or a close.
    private var isOver: Bool = false

    init(_ transport: BulkTransport, dial: Dial?) {
        (self.transport, dialled, opened) = (transport, dial?.nodeID, dial?.opened)
    }

    // MARK: The connection

    func channelActive(context: ChannelHandlerContext) {
        (self.context, host) = (context, context.remoteAddress?.host ?? host)
        schedule(in: transport.configuration.handshakeTimeout) {
            $0.close(SwarmError(.unavailable, "the handshake timed out"))
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted(let negotiated)? = event as? TLSUserEvent, peer == nil, !isOver else { return }
        do throws(SwarmError) {
            try transport.check(negotiated: negotiated)
            let principal: NodePrincipal = try transport.judge(proof.chain, expecting: dialled, at: host)
            if dialled == nil { try transport.admit(context.channel, as: .accepted) }
            let connection: BulkConnection = BulkConnection(
                peer: principal, descriptor: try openSocketPair(on: context.eventLoop), inbox: inbox,
                handler: NIOLoopBound(self, eventLoop: context.eventLoop))
            (peer, lastReceived) = (principal, .now())
            tick()
            if let promise = opened.take() { return promise.succeed(.success(connection)) }
            serving = Task { [serve = transport.serve] in
                do throws(SwarmError) {
                    try await serve(connection)
                    connection.finish(nil)
                } catch { connection.finish(error) }
            }
        } catch {
            guard dialled == nil else { return close(error) }
            write(Self.end(error))
            isOver = true
            // A close with unread bytes would reset the connection, and the refusal with it.
            schedule(in: .nanoseconds(PeerConnection.refusalPatience.nanoseconds)) { $0.close(error) }
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard peer != nil, !isOver else { return }
        lastReceived = .now()
        do throws(SwarmError) { try take(unwrapInboundIn(data)) } catch { close(error) }
    }

    func channelReadComplete(context: ChannelHandlerContext) { local?.flush() }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { close(lost(words(error))) }

    func channelInactive(context: ChannelHandlerContext) { close(lost("the peer closed it")) }

    private func take(_ frame: BulkFrame) throws(SwarmError) {
        var body: ByteBuffer = frame.body
        let invalid = { SwarmError(.invalidArgument, "the peer sent an unexpected frame of kind \(frame.kind)") }
        switch frame.kind {
        case .data:
            let count: Int = body.readableBytes
            guard count > 0, unwritten + count <= Self.unwrittenMax else { throw invalid() }
            guard let local else { return }
            unwritten += count
            local.write(body).assumeIsolated().whenComplete { _ in self.wrote(count) }
        case .credit:
            guard let credit: UInt32 = body.readInteger(), credit <= unconfirmed else { throw invalid() }
            count(unconfirmed: -Int(credit))
        case .message:
            guard case .enqueued = inbox.messages.continuation.yield(Array(buffer: body)) else { throw invalid() }
        case .heartbeat: break
        case .work: inbox.lastPeerWork.withLock { $0 = .now }
        case .end:
            guard dialled != nil else { throw invalid() }
            inbox.end(body.readableBytes == 0 ? .success(()) : .failure(try ErrorCodec.decode(Array(buffer: body))))
            isOver = true
            // The program may still be reading. Its socket stays until the connection is released.
            if let local {
                local.writeAndFlush(ByteBuffer()).whenComplete { _ in local.close(mode: .output, promise: nil) }
            }
            closeConnection()
        }
    }

    func write(_ frame: BulkFrame) {
        guard let context, !isOver else { return }
        context.write(wrapOutboundOut(frame.header), promise: nil)
        context.writeAndFlush(wrapOutboundOut(frame.body), promise: nil)
    }

    /// Heartbeats, and the limits on silence and on trust.
    private func tick() {
        let limit: Duration = transport.configuration.silenceMax
        guard .now() < lastReceived + limit.timeAmount else {
            return close(lost("the peer was silent for \(GoDuration.format(limit.wholeNanoseconds))"))
        }
        // The dialler closes once it has read the end, which may take a whole window on a slow network.
        if let endSentAt, endSentAt + (limit * 4).timeAmount <= .now() { return close(lost("the peer kept it open")) }
        do throws(SwarmError) { _ = try transport.judge(proof.chain, expecting: dialled, at: host) } catch {
            return close(lost(error.description))
        }
        schedule(in: limit / Self.heartbeatsPerSilence) { $0.tick() }
        write(BulkFrame(kind: .heartbeat))
    }

    private func schedule(in delay: Duration, _ body: @escaping (BulkHandler) -> Void) {
        timer?.cancel()
        timer = context?.eventLoop.assumeIsolated().scheduleTask(in: delay.timeAmount) { body(self) }
    }

    // MARK: The local stream

    /// Returns the program's end.
    private func openSocketPair(on loop: any EventLoop) throws(SwarmError) -> Int32 {
        var ends: [Int32] = [-1, -1]
        guard unsafe socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw SwarmError(.unavailable, "cannot create a socket", cause: unsafe String(cString: strerror(errno)))
        }
        var size: Int32 = Self.socketBufferBytes
        for end in ends { unsafe setsockopt(end, SOL_SOCKET, SO_SNDBUF, &size, socklen_t(MemoryLayout<Int32>.size)) }
        let bound = NIOLoopBound(self, eventLoop: loop)
        // On its own loop, the bootstrap finishes at once.
        _ = ClientBootstrap(group: loop)
            .channelOption(.recvAllocator, value: BulkFrame.allocator)
            .channelOption(.maxMessagesPerRead, value: 1)
            .channelInitializer { channel in
                loop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(LocalEnd(bound.value))
                    bound.value.local = channel
                }
            }
            .withConnectedSocket(ends[0])
        guard local != nil else {
            Glibc.close(ends[1])
            throw SwarmError(.unavailable, "cannot watch a socket")
        }
        return ends[1]
    }

    fileprivate func read(_ bytes: ByteBuffer) {
        guard !isOver else { return }
        write(BulkFrame(kind: .data, body: bytes))
        count(unconfirmed: bytes.readableBytes)
    }

    private func count(unconfirmed change: Int) {
        let hadRoom: Bool = unconfirmed < Self.window
        unconfirmed += change
        if hadRoom != (unconfirmed < Self.window) { try? local?.syncOptions?.setOption(.autoRead, value: !hadRoom) }
    }

    private func wrote(_ count: Int) {
        (unwritten, owed) = (unwritten - count, owed + count)
        guard owed >= Self.window / 4 else { return }
        write(BulkFrame(kind: .credit, body: ByteBuffer(integer: UInt32(exchange(&owed, with: 0)))))
    }

    fileprivate func localEnded() {
        local = nil
        sendEnd()
    }

    // MARK: The end

    func finish(_ error: SwarmError?) {
        lastFrame = Self.end(error)
        sendEnd()
    }

    private func sendEnd() {
        guard local == nil, let frame: BulkFrame = lastFrame.take() else { return }
        endSentAt = .now()
        write(frame)
    }

    private static func end(_ error: SwarmError?) -> BulkFrame {
        BulkFrame(kind: .end, body: ByteBuffer(bytes: error.map(ErrorCodec.encode) ?? []))
    }

    /// The ``BulkConnection`` is gone. A listener's result must still arrive, so there the dialler closes.
    func release() {
        guard dialled != nil else { return }
        close(lost("it is no longer needed"))
        local?.close(promise: nil)
    }

    func close(_ error: SwarmError) {
        opened.take()?.succeed(.failure(error))
        inbox.end(.failure(error))
        serving.take()?.cancel()
        if !exchange(&isOver, with: true) { local?.close(promise: nil) }
        closeConnection()
    }

    private func closeConnection() {
        timer.take()?.cancel()
        context.take()?.close(promise: nil)
    }

    private func lost(_ cause: String) -> SwarmError {
        guard let peer else { return SwarmError(.unavailable, "the handshake failed", cause: cause) }
        return SwarmError(.unavailable, "the connection with node \(peer.nodeID) was lost", cause: cause)
    }
}

private final class LocalEnd: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let handler: BulkHandler

    init(_ handler: BulkHandler) { self.handler = handler }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { handler.read(unwrapInboundIn(data)) }
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    func channelInactive(context: ChannelHandlerContext) { handler.localEnded() }
}
