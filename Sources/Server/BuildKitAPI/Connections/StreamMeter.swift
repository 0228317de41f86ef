import EngineHTTP
import NIOCore
import SwarmCore

/// Charges a connection's ``StreamLedger`` to its caller, and ends the connection when the caller's share is used up.
final class StreamMeter: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = IOData
    typealias OutboundOut = IOData

    /// HTTP/2's frame GOAWAY, and its error code ENHANCE_YOUR_CALM.
    private static let goAway: (kind: UInt32, code: UInt32) = (7, 11)

    private let claim: MemoryClaim
    private var ledger: StreamLedger
    private var isRefused = false

    init(_ memory: CallerMemory, facingClient: Bool) {
        (claim, ledger) = (memory.makeClaim(), StreamLedger(facingClient: facingClient))
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isRefused else { return }
        do throws(SwarmError) {
            try ledger.didReceive(unwrapInboundIn(data))
            try claim.resize(to: ledger.bytes)
            context.fireChannelRead(data)
        } catch {
            refuse(error, context)
        }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let before = ledger.bytes
        if case .byteBuffer(let bytes) = unwrapOutboundIn(data) { ledger.didSend(bytes) }
        if ledger.bytes < before { try? claim.resize(to: ledger.bytes) }
        context.write(data, promise: promise)
    }

    func channelInactive(context: ChannelHandlerContext) {
        try? claim.resize(to: 0)
        context.fireChannelInactive()
    }

    /// Go's client prints the frame's text.
    private func refuse(_ error: SwarmError, _ context: ChannelHandlerContext) {
        isRefused = true
        var frame = ByteBuffer(integer: UInt32(8 + error.message.utf8.count) << 8 | Self.goAway.kind)
        frame.writeMultipleIntegers(UInt8(0), UInt32(0), ledger.lastStream, Self.goAway.code)
        frame.writeString(error.message)
        context.writeAndFlush(wrapOutboundOut(.byteBuffer(frame)), promise: nil)
        context.close(promise: nil)
    }
}
