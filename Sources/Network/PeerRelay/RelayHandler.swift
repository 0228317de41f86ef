import HostSystem
import NIOCore
import NIOTLS
import SwarmCore

/// One end of a relayed connection. It holds its input until it is joined to another end on the same event loop.
///
/// A link carries frames: four bytes of length and a body. An empty frame ends the stream in one direction, so a
/// client's half-close arrives as one, and a link that breaks resets the client instead of truncating its data.
final class RelayHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum Output { case open, ending, ended }

    /// What the other side presented in the handshake, in DER.
    var chain: [[UInt8]] = []
    private(set) var isHandshakeComplete: Bool = false
    /// Why the connection ended, if not in the ordinary way.
    private(set) var failure: (any Error)?
    private(set) var isClosed: Bool = false
    /// Runs after each event until the end is joined. Input is read only while it is set.
    var onEvent: (() -> Void)? { didSet { resumeReading() } }
    /// Runs once this end and its partner are closed.
    var onFinish: (() -> Void)? { didSet { finishIfClosed() } }

    private let isLink: Bool
    private var context: ChannelHandlerContext?
    private var partner: RelayHandler?
    private var inbox: ByteBuffer = ByteBuffer()
    /// Of the data frame that is being passed on.
    private var remainingBytes: Int = 0
    private var isReadPending: Bool = false
    private var isClosing: Bool = false
    private var hasInputEnded: Bool = false
    private var output: Output = .open
    /// After each such amount, a connection tries to get large reads.
    private static let busyBytes = 1 << 20
    private var receivedBytes = 0
    private var largeReads: AsyncPool.Place?

    init(isLink: Bool) { self.isLink = isLink }

    // MARK: Commands

    /// Returns nil until a whole frame has arrived.
    func takeFrame(limit: Int) throws(SwarmError) -> ByteBuffer? {
        guard let length = inbox.getInteger(at: inbox.readerIndex, as: UInt32.self) else { return nil }
        guard length <= limit else {
            throw SwarmError(.invalidArgument, "a message of \(length) bytes exceeds the limit of \(limit)")
        }
        return inbox.readLengthPrefixedSlice(as: UInt32.self)
    }

    func send(_ data: ByteBuffer) {
        guard output == .open, let context else { return }
        if isLink { context.write(wrapOutboundOut(ByteBuffer(integer: UInt32(data.readableBytes))), promise: nil) }
        context.write(wrapOutboundOut(data), promise: nil)
    }

    func flushOutput() { context?.flush() }

    func join(_ other: RelayHandler) {
        (partner, other.partner) = (other, self)
        for end in [self, other] {
            end.forward()
            end.partner?.flushOutput()
            end.resumeReading()
        }
        for end in [self, other] where end.isClosed { end.passOnClosure() }
    }

    /// Resets this end and its partner, and discards what they have not sent.
    func abort() {
        for end in [self, partner].compactMap(\.self) where !end.isClosed {
            end.failure = end.failure ?? ChannelError.ioOnClosedChannel
            (end.context?.channel).map(SocketSettings.resetOnClose)
            end.close()
        }
    }

    func close() {
        guard !isClosing else { return }
        isClosing = true
        resumeReading()
        context?.close(promise: nil)
    }

    // MARK: Events

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    /// This also comes for a channel that never became active.
    func handlerRemoved(context: ChannelHandlerContext) {
        (self.context, isClosed, largeReads) = (nil, true, nil)
        // NIO reports the second half-close only as the end of the channel.
        if !isLink, failure == nil, output == .ended { hasInputEnded = true }
        onEvent?()
        passOnClosure()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isClosing, !hasInputEnded else { return }
        let bytes: ByteBuffer = unwrapInboundIn(data)
        receivedBytes += bytes.readableBytes
        if receivedBytes >= Self.busyBytes {
            (receivedBytes, largeReads) = (0, largeReads ?? SocketSettings.enlargeReads(of: context.channel))
        }
        if inbox.readableBytes == 0 { inbox = bytes } else { inbox.writeImmutableBuffer(bytes) }
        forward()
        onEvent?()
    }

    func channelReadComplete(context: ChannelHandlerContext) { partner?.flushOutput() }

    func channelWritabilityChanged(context: ChannelHandlerContext) { partner?.resumeReading() }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .handshakeCompleted = event as? TLSUserEvent {
            isHandshakeComplete = true
            onEvent?()
        } else if !isLink, event as? ChannelEvent == .inputClosed {
            hasInputEnded = true
            forward()
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        failure = failure ?? error
        close()
    }

    func read(context: ChannelHandlerContext) {
        isReadPending = true
        resumeReading()
    }

    // MARK: Relaying

    /// A slow receiver stops the reading, and so the sender.
    private func resumeReading() {
        guard isReadPending, isClosing || onEvent != nil || partner?.context?.channel.isWritable == true else { return }
        isReadPending = false
        context?.read()
    }

    private func forward() {
        guard let partner else { return }
        while inbox.readableBytes > 0 {
            if !isLink {
                remainingBytes = inbox.readableBytes
            } else if remainingBytes == 0 {
                guard let length = inbox.readInteger(as: UInt32.self) else { break }
                remainingBytes = Int(length)
                if length == 0 { (hasInputEnded, inbox) = (true, ByteBuffer()) }
                continue
            }
            guard let data = inbox.readSlice(length: min(remainingBytes, inbox.readableBytes)) else { break }
            remainingBytes -= data.readableBytes
            partner.send(data)
        }
        if inbox.readableBytes == 0 { inbox = ByteBuffer() }
        guard hasInputEnded else { return }
        partner.endOutput()
        closeIfDone()
    }

    private func endOutput() {
        guard output == .open, let context else { return }
        output = .ending
        let last: ByteBuffer = isLink ? ByteBuffer(integer: UInt32(0)) : ByteBuffer()
        context.writeAndFlush(wrapOutboundOut(last)).assumeIsolated().whenSuccess { [self] in
            output = .ended
            closeIfDone()
            if !isLink, !isClosing { self.context?.close(mode: .output, promise: nil) }
        }
    }

    private func closeIfDone() {
        if output == .ended, hasInputEnded || partner?.isClosed == true { close() }
    }

    private func passOnClosure() {
        if let partner, hasInputEnded {
            partner.endOutput()
            partner.closeIfDone()
        } else {
            partner?.flushOutput()
            partner?.abort()
        }
        finishIfClosed()
    }

    private func finishIfClosed() {
        guard isClosed, partner?.isClosed != false else { return }
        for end in [self, partner].compactMap(\.self) {
            end.partner = nil
            guard let finish = end.onFinish else { continue }
            end.onFinish = nil
            finish()
        }
    }
}
