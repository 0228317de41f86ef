import NameService
import NIOCore
import SwarmCore

/// Performs the actions of one ``UpstreamExchange`` with sockets and a timer.
///
/// `@unchecked Sendable`: after `init`, all mutable state is used only on `loop`.
final class UpstreamQuery: @unchecked Sendable {
    enum Event {
        case queried(UpstreamServer)
        case responded(UpstreamServer, after: Duration)
        /// Happens exactly once, before ``ended``.
        case delivered(UpstreamResponse?, isFallback: Bool)
        case ended
    }

    private struct Connection {
        /// Nil if it could not be opened.
        var socket: UpstreamConnection?
        var isStream: Bool
        var openedAt: Instant
    }

    private let loop: any EventLoop
    private let servers: [UpstreamServer]
    private let caller: ElasticShares.Caller
    private let connector: UpstreamConnector
    private let id = UInt16.random(in: .min ... .max)
    private let message: [UInt8]
    private let question: Question
    private let report: @Sendable (Event) -> Void
    private var exchange: UpstreamExchange
    private var connections: [Int: Connection] = [:]
    private var timer: Scheduled<Void>?
    private var isDelivered = false
    private var isEnded = false

    init(
        _ bytes: [UInt8], _ question: Question, exchange: UpstreamExchange, servers: [UpstreamServer],
        caller: ElasticShares.Caller, connector: UpstreamConnector, on loop: any EventLoop,
        report: @escaping @Sendable (Event) -> Void
    ) {
        message = [UInt8(id >> 8), UInt8(id & 255)] + bytes.dropFirst(2)
        (self.question, self.exchange, self.servers) = (question, exchange, servers)
        (self.caller, self.connector, self.loop, self.report) = (caller, connector, loop, report)
    }

    func start() { loop.execute { self.advance() } }

    /// Closes the sockets. If no response was delivered yet, the query fails.
    func cancel() { loop.execute { self.end() } }

    private func advance() {
        guard !isEnded else { return }
        perform(exchange.advance(to: .now()))
    }

    private func perform(_ actions: [UpstreamExchange.Action]) {
        for action in actions {
            switch action {
            case .sendUDP(let server): send(to: server, isStream: false)
            case .sendTCP(let server): send(to: server, isStream: true)
            case .deliver(let response, let isFallback):
                isDelivered = true
                report(.delivered(response, isFallback: isFallback))
            }
        }
        timer?.cancel()
        guard let deadline = exchange.deadline else { return end() }
        timer = loop.scheduleTask(deadline: .uptimeNanoseconds(UInt64(clamping: deadline.nanoseconds))) {
            self.advance()
        }
    }

    private func send(to server: Int, isStream: Bool) {
        // The calls below may report an error at once. The hop also keeps `perform` from being reentered.
        let receive: @Sendable ([UInt8]?) -> Void = { bytes in
            self.loop.execute { self.receive(bytes, from: server, isStream: isStream) }
        }
        if connections[server]?.isStream != isStream {
            if connections[server] == nil { report(.queried(servers[server])) }
            connections[server]?.socket?.close()
            let socket = connector.connect(
                to: servers[server], for: caller, isStream: isStream, on: loop, receive: receive)
            connections[server] = Connection(socket: socket, isStream: isStream, openedAt: .now())
        }
        guard let socket = connections[server]?.socket else { return receive(nil) }
        socket.send(message)
    }

    private func receive(_ bytes: [UInt8]?, from server: Int, isStream: Bool) {
        guard !isEnded, let connection = connections[server], connection.isStream == isStream else { return }
        let now = Instant.now()
        let response = bytes.flatMap { UpstreamResponse($0, id: id, question: question) }
        // A stray datagram must not end the wait for the real response.
        guard bytes == nil || response != nil else { return }
        if response != nil { report(.responded(servers[server], after: now - connection.openedAt)) }
        perform(exchange.receive(response, from: server, at: now))
    }

    private func end() {
        guard !isEnded else { return }
        isEnded = true
        timer?.cancel()
        for connection in connections.values { connection.socket?.close() }
        (timer, connections) = (nil, [:])
        if !isDelivered { report(.delivered(nil, isFallback: true)) }
        report(.ended)
    }
}

extension Instant {
    /// The time on the event loops' clock.
    static func now() -> Instant { Instant(nanoseconds: Int64(clamping: NIODeadline.now().uptimeNanoseconds)) }
}
