import NameService
import NIOCore
import SwarmCore
import Synchronization

/// What the TCP connections of one container share.
final class StreamService: Sendable {
    let shared: SharedNames
    let view: ScopeBox
    let forwarder: Forwarder
    let responses: ElasticPool
    /// The event loops also serve all other containers, so this one's queries get a quarter of their time.
    private static let slowdown = 4
    static let burst = Duration.milliseconds(20)
    /// When the time that its queries have taken is made up for.
    private let recoveredAt = Mutex(Instant.now())

    init(shared: SharedNames, view: ScopeBox, forwarder: Forwarder, responses: ElasticPool) {
        (self.shared, self.view, self.forwarder, self.responses) = (shared, view, forwarder, responses)
    }

    /// Runs `work`, or returns false if the container has to wait.
    func paced(_ work: () -> Void) -> Bool {
        let start = Instant.now()
        guard recoveredAt.withLock({ $0 - start < Self.burst }) else { return false }
        work()
        // A loop that the kernel has held up must not stop the container for long.
        let cost = min((Instant.now() - start) * Self.slowdown, Self.burst)
        recoveredAt.withLock { $0 = max($0, start) + cost }
        return true
    }
}

/// Queries over TCP: two bytes of length before each message (RFC 1035 §4.2.2), several on one connection.
///
/// It reads no faster than the client takes the responses. One that takes none is closed as idle.
final class StreamHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    static let idleTimeout = TimeAmount.seconds(10)
    /// Forwarded queries of one connection that have no response yet.
    private static let pendingMax = 256
    /// No query is answered while this much waits for the client.
    private static let unreadBytesMax = 8 << 10
    /// What a queued response costs beyond its bytes.
    private static let overheadBytes = 512

    private let service: StreamService
    /// Nil once the connection is closed.
    private var context: ChannelHandlerContext?
    private var buffer = ByteBuffer()
    private var pending = 0
    private var unreadBytes = 0
    private var isAnswering = false
    private var isPaced = false
    private var wantsRead = false
    private var hasInputEnded = false

    init(_ service: StreamService) { self.service = service }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func read(context: ChannelHandlerContext) {
        wantsRead = true
        proceed()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        buffer.discardReadBytes()
        buffer.writeImmutableBuffer(unwrapInboundIn(data))
        proceed()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is IdleStateHandler.IdleStateEvent { close() }
        guard event as? ChannelEvent == .inputClosed else { return }
        hasInputEnded = true
        proceed()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { close() }

    private func close() { context.take()?.close(promise: nil) }

    /// Answers the queries that have arrived, and reads on when none is left.
    private func proceed() {
        guard !isAnswering else { return }
        isAnswering = true
        let isDrained = answerBuffered()
        isAnswering = false
        guard isDrained else { return }
        if hasInputEnded {
            if pending == 0, unreadBytes == 0 { close() }
        } else if wantsRead {
            wantsRead = false
            context?.read()
        }
    }

    /// Returns false if a query has to wait, or the connection is closed.
    private func answerBuffered() -> Bool {
        while let context, let length = buffer.getInteger(at: buffer.readerIndex, as: UInt16.self).map(Int.init) {
            guard length <= ServiceResolver.maximumPayload else {
                service.shared.counters.add(malformed: 1)
                close()
                break
            }
            guard buffer.readableBytes >= 2 + length else { break }
            guard !isPaced, pending < Self.pendingMax, unreadBytes < Self.unreadBytesMax else { return false }
            let isAnswered = service.paced {
                buffer.moveReaderIndex(forwardBy: 2)
                answer(buffer.readBytes(length: length) ?? [], on: context.eventLoop)
            }
            guard isAnswered else {
                pause(on: context.eventLoop)
                return false
            }
        }
        return context != nil
    }

    private func pause(on loop: any EventLoop) {
        isPaced = true
        loop.assumeIsolated().scheduleTask(in: TimeAmount(StreamService.burst)) {
            self.isPaced = false
            self.proceed()
        }
    }

    private func answer(_ bytes: [UInt8], on loop: any EventLoop) {
        let (view, start, counters) = (service.view.current, Instant.now(), service.shared.counters)
        func sendOwn(_ reply: [UInt8]) {
            counters.local.add(reply, nanoseconds: Instant.now().nanoseconds - start.nanoseconds)
            send(reply, Self.place(for: reply, of: view.caller, in: service))
        }
        switch service.shared.resolve(bytes, isStream: true, scope: view.scope) {
        case .answer(let reply):
            counters.add(answered: 1)
            sendOwn(reply)
        case .malformed(let reply):
            counters.add(malformed: 1)
            sendOwn(reply)
        case .drop:
            counters.add(malformed: 1)
            close()
        case .forward(let query):
            counters.add(forwarded: 1)
            pending += 1
            let arrival = loop.makePromise(of: (reply: [UInt8], place: ElasticPool.Place?).self)
            arrival.futureResult.assumeIsolated().whenSuccess { reply, place in
                self.pending -= 1
                self.send(reply, place)
                self.proceed()
            }
            // The response counts at once, because one from a server may be copied for thousands of queries.
            service.forwarder.forward(bytes, query, for: view, isStream: true) { [service] reply in
                let place = Self.place(for: reply, of: view.caller, in: service)
                arrival.succeed((place == nil ? [] : reply, place))
            }
        }
    }

    private static func place(
        for reply: [UInt8], of caller: ElasticShares.Caller, in service: StreamService
    ) -> ElasticPool.Place? {
        service.responses.take(for: caller, weight: reply.count + overheadBytes)
    }

    /// Without a place, the connection ends.
    private func send(_ reply: [UInt8], _ place: ElasticPool.Place?) {
        guard let context, let place else { return close() }
        var frame = context.channel.allocator.buffer(capacity: 2 + reply.count)
        frame.writeInteger(UInt16(reply.count))
        frame.writeBytes(reply)
        let cost = reply.count + Self.overheadBytes
        unreadBytes += cost
        context.writeAndFlush(wrapOutboundOut(frame)).assumeIsolated().whenComplete { _ in
            place.release()
            self.unreadBytes -= cost
            self.proceed()
        }
    }
}
