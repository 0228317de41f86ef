package import NIOCore

/// Drops what a gRPC client writes after its stream has closed.
///
/// A write may already wait for the event loop when the server ends the call. The library takes that for a fault of
/// its own, and a debug build stops the process.
package final class LateWriteGuard: ChannelOutboundHandler {
    package typealias OutboundIn = NIOAny

    private var isClosed: Bool = false

    /// Goes behind the library's handler, which is a stream's first, and which NIO names by its place.
    @Sendable package static func install(on stream: any Channel) -> EventLoopFuture<Void> {
        stream.eventLoop.makeCompletedFuture {
            let pipeline: ChannelPipeline.SynchronousOperations = stream.pipeline.syncOperations
            try pipeline.addHandler(LateWriteGuard(), position: .after(pipeline.context(name: "handler0").handler))
        }
    }

    package func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        if isClosed { promise?.fail(ChannelError.outputClosed) } else { context.write(data, promise: promise) }
    }

    package func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        if mode != .input { isClosed = true }
        context.close(mode: mode, promise: promise)
    }
}
