import Execution
import NIOCore
import NIOHTTP1
import NIOPosix
import SwarmModel

/// One GET request. The response's status decides, and redirects are not followed.
enum HTTPProbe {
    /// For the head and the body together. The rest of a longer body is not read.
    static let responseBytesMax: Int = 64 * 1024
    /// The body is read only so that the server does not log a broken connection.
    static let bodyTimeout: TimeAmount = .milliseconds(50)
    static let warningHeader: String = "Swarmd-Warning"

    /// Closes the connection, at once if the task is cancelled.
    static func get(_ target: HTTPProbeTarget, over connection: ProbeConnection) async -> ProbeOutcome {
        let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any()
        let outcome: EventLoopPromise<ProbeOutcome> = loop.makePromise()
        let host: String = connection.address.contains(":") ? "[\(connection.address)]" : connection.address
        let request = HTTPRequestHead(
            version: .http1_1, method: .GET, uri: target.path,
            headers: [
                "Host": "\(host):\(target.port)", "User-Agent": "swarmd-probe", "Accept": "*/*", "Connection": "close",
            ])
        let channel: EventLoopFuture<any Channel> = ClientBootstrap(group: loop)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(ResponseLimit())
                    try channel.pipeline.syncOperations.addHTTPClientHandlers()
                    try channel.pipeline.syncOperations.addHandler(Exchange(request, outcome))
                }
            }
            .withConnectedSocket(connection.descriptor)
        channel.whenFailure { outcome.succeed(.failed("\($0)")) }
        return await withTaskCancellationHandler {
            (try? await outcome.futureResult.get()) ?? .failed("no response")
        } onCancel: {
            channel.whenSuccess { $0.close(promise: nil) }
        }
    }
}

private final class ResponseLimit: ChannelInboundHandler {
    struct Exceeded: Error {}

    typealias InboundIn = ByteBuffer
    private var remaining: Int = HTTPProbe.responseBytesMax

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        remaining -= unwrapInboundIn(data).readableBytes
        context.fireChannelRead(data)
        if remaining < 0 { context.fireErrorCaught(Exceeded()) }
    }
}

private final class Exchange: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    private let request: HTTPRequestHead
    private let promise: EventLoopPromise<ProbeOutcome>
    /// The first result stands.
    private var outcome: ProbeOutcome?
    private var bodyTimer: Scheduled<Void>?

    init(_ request: HTTPRequestHead, _ promise: EventLoopPromise<ProbeOutcome>) {
        (self.request, self.promise) = (request, promise)
    }

    func channelActive(context: ChannelHandlerContext) {
        context.write(wrapOutboundOut(.head(request)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            guard outcome == nil else { return }
            let pass: ProbeOutcome = head.headers.first(name: HTTPProbe.warningHeader).map { .warned($0) } ?? .passed
            outcome = (200..<400).contains(head.status.code) ? pass : .failed("status \(head.status.code)")
            let channel: any Channel = context.channel
            bodyTimer = context.eventLoop.scheduleTask(in: HTTPProbe.bodyTimeout) { channel.close(promise: nil) }
        case .body: break
        case .end: context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if outcome == nil {
            switch error {
            case is ResponseLimit.Exceeded: outcome = .failed("the response's headers are longer than 64 KiB")
            case is HTTPParserError: outcome = .failed("the response is not valid HTTP/1")
            default: break
            }
        }
        context.close(promise: nil)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        bodyTimer?.cancel()
        promise.succeed(outcome ?? .failed("connection closed without a response"))
    }
}
