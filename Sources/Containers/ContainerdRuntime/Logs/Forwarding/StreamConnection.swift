import Glibc
import HostSystem
import LogDrivers
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS
import SwarmCore
import Synchronization

/// A TCP, TLS or Unix stream connection.
///
/// Messages count as delivered when the collector has acknowledged them or, if it is not asked to, when its host has.
final class StreamConnection: CollectorConnection {
    private static let connectTimeout = TimeAmount.seconds(10)
    /// A proxy without a backend, or a TLS 1.3 server that rejects the client, accepts first and closes afterwards.
    private static let rejectionDelay = Duration.milliseconds(100)
    private static let stallTimeout = Duration.seconds(600)
    private static let pollIntervalMax = Duration.milliseconds(50)

    private let channel: any Channel
    private let responses: Responses
    private let isTCP: Bool

    private init(channel: any Channel, responses: Responses, isTCP: Bool) {
        (self.channel, self.responses, self.isTCP) = (channel, responses, isTCP)
    }

    var isOpen: Bool { channel.isActive }

    func close() { channel.close(promise: nil) }

    /// The files are read for each connection, so a renewed certificate needs no restart.
    static func tlsContext(_ files: Collector.TLSFiles) throws(SwarmError) -> NIOSSLContext {
        var configuration = TLSConfiguration.client()
        configuration.shutdownTimeout = .seconds(1)
        guard (files.certificate == nil) == (files.key == nil) else {
            throw SwarmError(.invalidArgument, "syslog-tls-cert and syslog-tls-key must be set together")
        }
        if files.skipsVerification { configuration.certificateVerification = .none }
        do throws(TLSFileError) {
            if let authority = files.authority, !files.skipsVerification { try configuration.trust(also: authority) }
            if let certificate = files.certificate, let key = files.key {
                try configuration.present(certificate: certificate, key: key)
            }
        } catch {
            let option: String =
                error.path == files.authority ? "ca-cert" : error.path == files.certificate ? "cert" : "key"
            throw SwarmError(
                .invalidArgument, "syslog-tls-\(option): \(error.path) is not a readable PEM file on this node")
        }
        do { return try NIOSSLContext(configuration: configuration) } catch {
            throw SwarmError(.invalidArgument, "the TLS files cannot be used together", cause: "\(error)")
        }
    }

    static func open(_ address: CollectorAddress, tls files: Collector.TLSFiles) async throws -> StreamConnection {
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(connectTimeout)
        let responses = Responses()
        var (isTCP, usesTLS) = (true, false)
        let channel: any Channel
        switch address {
        case .tcp(let host, let port):
            channel = try await bootstrap.connect(host: host, port: port).get()
        case .tls(let host, let port):
            usesTLS = true
            let context = try await BlockingWork.run { () throws(SwarmError) in try tlsContext(files) }
            // Without a name, the certificate is checked against the IP address.
            let name = (try? SocketAddress(ipAddress: host, port: port)) == nil ? host : nil
            channel = try await bootstrap.channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let tls = try NIOSSLClientHandler(context: context, serverHostname: name)
                    try channel.pipeline.syncOperations.addHandlers(tls, responses)
                }
            }.connect(host: host, port: port).get()
        case .unixStream(let path):
            isTCP = false
            channel = try await bootstrap.connect(unixDomainSocketPath: path).get()
        case .udp, .unixDatagram: throw SwarmError(.internal, "\(address) is not a stream address")
        }
        let connection = StreamConnection(channel: channel, responses: responses, isTCP: isTCP)
        do {
            if !usesTLS { try await channel.pipeline.addHandler(responses).get() }
            try await connection.poll(deadline: .now + Duration(connectTimeout)) { !usesTLS || responses.hasHandshake }
            try await Task.sleep(for: rejectionDelay)
            try await connection.poll(deadline: .now) { channel.isActive }
        } catch {
            connection.close()
            throw error
        }
        return connection
    }

    func send(_ delivery: inout Delivery, timeout: Duration) async throws {
        var bytes = ByteBuffer()
        for message in delivery.remaining { for packet in message.packets { bytes.writeBytes(packet) } }
        let expected = delivery.remaining.compactMap(\.acknowledgement)
        responses.expect(expected)
        defer { if !expected.isEmpty { delivery.remaining.removeFirst(expected.count - responses.outstanding) } }
        let write = WriteProgress()
        channel.writeAndFlush(bytes).whenSuccess { write.isDone.store(true, ordering: .releasing) }
        let start = ContinuousClock.now
        guard expected.isEmpty else { return try await poll(deadline: start + timeout) { responses.outstanding == 0 } }
        // A collector that is alive but not reading gets more time: a new connection would only fill another buffer.
        var lastSign = start
        try await poll(deadline: start + max(timeout, Self.stallTimeout)) {
            let isWritten = write.isDone.load(ordering: .acquiring)
            let queue = isTCP ? await sendQueue() : isWritten ? .empty : .stalled
            if queue == .stalled { (delivery.hasStalled, lastSign) = (true, .now) }
            guard .now < lastSign + timeout else { throw Self.timedOut }
            return isWritten && queue == .empty
        }
        delivery.remaining = []
    }

    /// The reason for a failure, without the internals of the networking library.
    static func reason(for error: any Error) -> String {
        if let error = error as? NIOConnectionError {
            return error.connectionErrors.last.map { reason(for: $0.error) } ?? "cannot resolve \(error.host)"
        }
        return (error as? IOError).map { unsafe String(cString: strerror($0.errnoCode)) } ?? "\(error)"
    }

    private static let timedOut = SwarmError(.deadlineExceeded, "the collector did not respond in time")

    private func poll(deadline: ContinuousClock.Instant, until isDone: () async throws -> Bool) async throws {
        var interval = Duration.milliseconds(1)
        while true {
            let wasOpen = channel.isActive
            if try await isDone() { return }
            guard wasOpen else {
                throw responses.failure ?? SwarmError(.unavailable, "the collector closed the connection")
            }
            guard .now < deadline else { throw Self.timedOut }
            try await Task.sleep(for: interval)
            interval = min(interval * 2, Self.pollIntervalMax)
        }
    }

    private enum SendQueue { case empty, stalled, other }

    /// A successful write only means that the kernel has queued the bytes. A full buffer at the peer stalls them.
    private func sendQueue() async -> SendQueue {
        guard let socket = channel as? any SocketOptionProvider else { return .empty }
        // Linux's `struct tcp_info` as 32-bit words. Glibc's declaration ends before `tcpi_notsent_bytes`.
        let (unacknowledged, notSent) = (6, 36)
        let future: EventLoopFuture<SIMD64<UInt32>> = socket.unsafeGetSocketOption(level: .tcp, name: .tcp_info)
        // A reset empties the queue too. The first byte is the connection's state.
        guard let info = try? await future.get(), info[unacknowledged] == 0,
            [TCP_ESTABLISHED, TCP_CLOSE_WAIT].contains(Int(info[0].littleEndian & 0xFF))
        else { return .other }
        return info[notSent] == 0 ? .empty : .stalled
    }
}

private final class WriteProgress: Sendable {
    let isDone = Atomic(false)
}

/// Receives what a collector sends back: the end of the TLS handshake, errors and Fluentd's acknowledgements.
private final class Responses: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    private struct State {
        var hasHandshake = false
        var failure: (any Error)?
        var expected: ArraySlice<[UInt8]> = []
        /// The last bytes received, as many as an acknowledgement has.
        var window: [UInt8] = []
    }

    private let state = Mutex(State())

    var hasHandshake: Bool { state.withLock { $0.hasHandshake } }
    var failure: (any Error)? { state.withLock { $0.failure } }
    var outstanding: Int { state.withLock { $0.expected.count } }

    /// The collector acknowledges the messages of one connection in order.
    func expect(_ acknowledgements: [[UInt8]]) {
        state.withLock { ($0.expected, $0.window) = (acknowledgements[...], []) }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        state.withLock { state in
            for byte in bytes.readableBytesView {
                guard let next = state.expected.first else { return }
                state.window.append(byte)
                if state.window.count > next.count { state.window.removeFirst() }
                if state.window == next { state.expected.removeFirst() }
            }
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .handshakeCompleted = event as? TLSUserEvent { state.withLock { $0.hasHandshake = true } }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        state.withLock { $0.failure = $0.failure ?? error }
        context.close(promise: nil)
    }
}
