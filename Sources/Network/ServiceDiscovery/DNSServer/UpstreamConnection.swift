import CLinux
import LinuxNetwork
import NameService
import NIOCore
import NIOPosix
import SwarmCore

/// A UDP or TCP socket that carries one query to one upstream server.
enum UpstreamConnection {
    case datagram(UpstreamDatagramSocket, DatagramLoop)
    case stream(EventLoopFuture<any Channel>)

    func send(_ query: [UInt8]) {
        switch self {
        case .datagram(let socket, _): socket.send(query)
        case .stream(let channel):
            // The length comes first (RFC 1035 §4.2.2). A failed write closes the channel, which reports the failure.
            let frame = ByteBuffer(bytes: [UInt8(query.count >> 8 & 255), UInt8(query.count & 255)] + query)
            channel.whenSuccess { $0.writeAndFlush(frame, promise: nil) }
        }
    }

    func close() {
        switch self {
        case .datagram(let socket, let loop): loop.remove(upstream: socket)
        case .stream(let channel): channel.whenSuccess { $0.close(promise: nil) }
        }
    }
}

/// Opens connections to upstream servers, each in its server's network namespace.
struct UpstreamConnector: Sendable {
    let port: UInt16
    let datagrams: DatagramLoop
    let responses: ElasticPool

    /// `receive` is called on any thread with each message, and with nil on an error or when the socket closes.
    /// The result is nil if the address is invalid or has no route.
    func connect(
        to server: UpstreamServer, for caller: ElasticShares.Caller, isStream: Bool, on loop: any EventLoop,
        receive: @escaping @Sendable ([UInt8]?) -> Void
    ) -> UpstreamConnection? {
        let opened = try? openInNetworkNamespace(server.namespace) { () throws(SwarmError) -> Int32 in
            unsafe clinux_open_connected(server.address, port, isStream)
        }
        guard let descriptor = opened, descriptor >= 0 else { return nil }
        guard isStream else {
            let socket = UpstreamDatagramSocket(descriptor, receive: receive)
            datagrams.add(upstream: socket)
            return .datagram(socket, datagrams)
        }
        let channel = ClientBootstrap(group: loop)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let reader = StreamReader(receive) { responses.take(for: caller, weight: $0) }
                    try channel.pipeline.syncOperations.addHandler(reader)
                }
            }
            .withConnectedSocket(descriptor)
        channel.whenFailure { _ in receive(nil) }
        return .stream(channel)
    }
}

private final class StreamReader: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    private let receive: @Sendable ([UInt8]?) -> Void
    private let reserve: (Int) -> ElasticPool.Place?
    private var place: ElasticPool.Place?
    private var buffer = ByteBuffer()

    init(_ receive: @escaping @Sendable ([UInt8]?) -> Void, reserve: @escaping (Int) -> ElasticPool.Place?) {
        (self.receive, self.reserve) = (receive, reserve)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        buffer.writeImmutableBuffer(unwrapInboundIn(data))
        guard let message = buffer.readLengthPrefixedSlice(as: UInt16.self) else {
            // A container's own server could leave every response unfinished.
            guard place == nil, let length = buffer.getInteger(at: 0, as: UInt16.self) else { return }
            place = reserve(Int(length))
            if place == nil { context.close(promise: nil) }
            return
        }
        receive(Array(message.readableBytesView))
        context.close(promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    func channelInactive(context: ChannelHandlerContext) { receive(nil) }
}
