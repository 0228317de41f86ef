import HostSystem
import Logging
import NIOCore
import NIOHTTP1
import SwarmCore
import SwarmModel

/// Hands out the parts of one connection.
///
/// `@unchecked Sendable`: handlers are passed it across tasks, but one at a time reads: a response is written to its
/// end, or the connection handed over for good, before the next head is asked for.
final class PartReader: @unchecked Sendable {
    private var iterator: NIOAsyncChannelInboundStream<HTTPServerRequestPart>.AsyncIterator
    private var proceed: (@Sendable () async throws -> Void)?
    private(set) var inBody = false
    private(set) var hijacked = false
    private var expectsBytes = false
    private var hasTimedOut = false
    let watch: BodyWatch

    init(_ inbound: NIOAsyncChannelInboundStream<HTTPServerRequestPart>, of channel: any Channel) {
        iterator = inbound.makeAsyncIterator()
        watch = BodyWatch(channel)
    }

    func nextHead() async throws -> HTTPRequestHead? {
        while let part = try await iterator.next() {
            guard case .head(let head) = part else { continue }
            inBody = true
            expectsBytes = head.declaredBodyBytes != 0
            if expectsBytes { watch.allow(BodyWatch.streamed) }
            return head
        }
        return nil
    }

    /// `proceed` runs before the first part of this body is asked for.
    func expectContinue(_ proceed: @escaping @Sendable () async throws -> Void) {
        self.proceed = proceed
    }
    var waitsForContinue: Bool { proceed != nil }

    func nextBodyPart() async throws -> ByteBuffer? {
        guard inBody || hijacked else { return nil }
        if let proceed = self.proceed.take() { try await proceed() }
        let isWatched = inBody && expectsBytes
        if isWatched { watch.beginWait() }
        defer { if isWatched { watch.endWait() } }
        do {
            if case .body(let bytes)? = try await iterator.next() { return bytes }
        } catch is HTTPParserError where inBody {
            inBody = false
            throw APIError(.badRequest, "the body of the request is malformed or cut short")
        } catch let silence as APIError {
            (inBody, hasTimedOut) = (false, true)
            throw silence
        }
        inBody = false
        return nil
    }

    func hijack() {
        inBody = false
        hijacked = true
    }

    /// Reads on until the next request can be read. False when that is not worth it.
    func skipBody(upTo limit: Int) async throws -> Bool {
        guard proceed.take() == nil, !hasTimedOut else { return false }
        if inBody, expectsBytes { watch.allow(BodyWatch.unwanted) }
        var skipped = 0
        do {
            while let part = try await nextBodyPart() {
                skipped += part.readableBytes
                if skipped > limit { return false }
            }
        } catch  where hasTimedOut { return false }
        return true
    }

    /// Reads and forgets until the channel ends.
    func discardAll() async throws { while try await iterator.next() != nil {} }
}

/// The way out of a connection's task.
///
/// Not `NIOAsyncWriter`: it accepts writes until the event loop gets round to reporting that the channel is full,
/// so a fast producer runs megabytes ahead. Awaiting each write keeps one part in flight.
struct WireSender: Sendable {
    let channel: any Channel

    func send(_ part: WireWrite) async throws { try await channel.writeAndFlush(part).get() }

    /// Does not wait for the event loop, which saves a quarter of the time of a small answer.
    func post(_ part: WireWrite) { channel.writeAndFlush(part, promise: nil) }
}

/// One connection: requests one after another, each answered in this task.
struct Connection: Sendable {
    typealias Wire = NIOAsyncChannel<HTTPServerRequestPart, Never>

    let router: Router
    let peer: Peer
    let usesTLS: Bool
    let presence: PeerPresence
    let client: ClientAccount
    let guardian: Guardian
    let frontend: (any Frontend)?
    let patience: Scheduled<Void>?
    /// False while there are no descriptors to spare for the files and pipes that a request may open.
    let hasRoom: @Sendable () -> Bool

    func run(_ channel: Wire) async throws {
        try await channel.executeThenClose { inbound in
            let outbound = WireSender(channel: channel.channel)
            let parts = PartReader(inbound, of: channel.channel)
            var posted = 0
            var known: Principal.Identity?
            var authorization = KeptAuthorization()
            while !presence.isDraining, var head = try await parts.nextHead() {
                patience?.cancel()
                authorization.apply(to: &head)
                if let refusal = guardian.refusal(of: head) {
                    let answer = Response.error(.forbidden, refusal)
                    guard try await send(answer, to: head, parts, outbound, &posted) else { break }
                    continue
                }
                guard hasRoom() else {
                    let answer = Response.error(
                        .serviceUnavailable, "swarmd is short of file descriptors: close some API clients and retry")
                    guard try await send(answer, to: head, parts, outbound, &posted) else { break }
                    continue
                }
                if head.headers.first(name: "expect")?.lowercased() == "100-continue" {
                    parts.expectContinue { try await outbound.send(.proceed) }
                }
                let identity =
                    if let known { known } else {
                        try await PeerIdentity.resolve(peer, on: channel.channel, usesTLS: usesTLS)
                    }
                known = identity
                let body = RequestBody(source: parts, client: client)
                let (response, place) = affordable(await respond(to: head, body: body, from: identity))
                defer { place?.release() }
                place?.whenOverdue { _ in outbound.channel.close(promise: nil) }
                guard try await send(response, to: head, parts, outbound, &posted) else { break }
            }
            // The pipeline closes the channel once everything is flushed; until then input is of no interest.
            try await parts.discardAll()
        }
    }

    private func respond(to head: HTTPRequestHead, body: RequestBody, from identity: Principal.Identity) async
        -> Response
    {
        guard let frontend else { return await router.respond(to: head, body: body, from: identity) }
        return await frontend.respond(to: head) { await router.respond(to: $0, body: body, from: identity) }
    }

    /// The response with its place among the unread ones, or an error in its stead.
    private func affordable(_ response: Response) -> (Response, AsyncPool.Place?) {
        guard case .bytes(let bytes) = response.body else { return (response, nil) }
        do { return (response, try client.willSend(bytes.readableBytes)) } catch {
            let outcome = "the request ended with status \(response.status.code), but its response was dropped"
            return (.error(.serviceUnavailable, "\(outcome): \(error.message)"), nil)
        }
    }

    /// An unread rest of a body is skipped up to this size, as in Go; beyond it the connection ends.
    private static let skipLimit = 256 << 10

    /// What a client that pipelines requests and reads nothing can make a connection hold.
    private static let unawaitedLimit = 64 << 10

    /// True if another request may follow.
    private func send(
        _ response: Response, to request: HTTPRequestHead, _ parts: PartReader,
        _ outbound: WireSender, _ posted: inout Int
    ) async throws -> Bool {
        var head = ResponseHead(
            status: response.status, headers: response.headers, framing: .none,
            close: !request.isKeepAlive || presence.isDraining || client.mustClose(after: request))
        switch response.body {
        case .bytes(let bytes):
            // An answer before `100 Continue` or in the middle of a long upload ends the connection.
            if parts.waitsForContinue { head.close = true }
            let reusable = try await parts.skipBody(upTo: Self.skipLimit)
            if !reusable { head.close = true }
            let hasBody = response.status.mayHaveResponseBody
            if hasBody { head.framing = .length(bytes.readableBytes) }
            let whole = WireWrite.whole(head, hasBody && request.method != .HEAD ? bytes : ByteBuffer())
            posted += 512 + bytes.readableBytes
            if posted < Self.unawaitedLimit {
                outbound.post(whole)
            } else {
                try await outbound.send(whole); posted = 0
            }

        case .stream(let produce):
            head.framing = request.version == .http1_1 ? .chunked : .untilClose
            if case .untilClose = head.framing { head.close = true }
            if request.method == .HEAD {
                try await outbound.send(.whole(head, ByteBuffer()))
                break
            }
            try await outbound.send(.head(head))
            let writer = BodyWriter(wire: outbound, client: client)
            try await presence.whilePresent { try await produce(writer) }
            if try await parts.skipBody(upTo: Self.skipLimit) == false || presence.isDraining {
                head.close = true
            }
            try await outbound.send(.end)
            if head.close { try await outbound.send(.close) }

        case .hijack(let serve):
            _ = try await parts.skipBody(upTo: Self.skipLimit)
            parts.hijack()
            try await outbound.send(.hijack(head))
            let raw = RawConnection(
                input: RequestBody(source: parts), output: BodyWriter(wire: outbound, client: client))
            try await presence.whilePresent { try await serve(raw) }
            try await outbound.send(.close)
            return false
        }
        return !head.close
    }
}
