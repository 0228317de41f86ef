import HostSystem
package import NIOCore
package import NIOHTTP1
import SwarmCore
package import SwarmModel

/// Who is at the other end.
enum Peer: Sendable {
    /// From `SO_PEERCRED`: the process that connected, as the kernel saw it then.
    case unix(uid: UInt32, gid: UInt32, pid: Int32)
    case tcp(String)
}

package struct Request: Sendable {
    package let method: HTTPMethod
    /// Percent-decoded path segments without the `/v1.NN` prefix.
    package let segments: [String]
    package let query: [(name: String, value: String)]
    package let version: APIVersion?
    package let head: HTTPRequestHead
    package let body: RequestBody
    package let principal: Principal
    /// Filled in by the router.
    package internal(set) var captures: [String: String] = [:]

    package func capture(_ name: String) -> String { captures[name] ?? "" }
    package func value(_ name: String) -> String? { query.first { $0.name == name }?.value }
}

package struct APIVersion: Sendable, Comparable, CustomStringConvertible {
    package var major: Int
    package var minor: Int

    package init(_ major: Int, _ minor: Int) {
        self.major = major
        self.minor = minor
    }

    init?(_ text: Substring) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 2, let major = Int(parts[0]), let minor = Int(parts[1]) else { return nil }
        self.init(major, minor)
    }

    package static func < (a: Self, b: Self) -> Bool { (a.major, a.minor) < (b.major, b.minor) }
    package var description: String { "\(major).\(minor)" }
}

package struct Response: Sendable {
    package enum Body: Sendable {
        case bytes(ByteBuffer)
        /// The head is flushed before the closure runs. Cancelled when the client leaves or the server drains.
        case stream(@Sendable (BodyWriter) async throws -> Void)
        /// The connection's bytes belong to the closure until it returns. Cancelled when the client is gone.
        case hijack(@Sendable (RawConnection) async throws -> Void)
    }

    package var status: HTTPResponseStatus
    package var headers: HTTPHeaders
    package var body: Body

    package init(_ status: HTTPResponseStatus, headers: HTTPHeaders = [:], body: Body = .bytes(ByteBuffer()))
    {
        self.status = status
        self.headers = headers
        self.body = body
    }

    /// Go's client compares this content type literally.
    package static func json(_ status: HTTPResponseStatus = .ok, _ text: String) -> Response {
        json(status, bytes: Array(text.utf8))
    }

    /// A JSON body and Docker's newline after it.
    package static func json(_ status: HTTPResponseStatus = .ok, bytes: [UInt8]) -> Response {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(bytes.count + 1)
        buffer.writeBytes(bytes)
        buffer.writeStaticString("\n")
        return Response(status, headers: jsonHeaders, body: .bytes(buffer))
    }

    package static let jsonHeaders: HTTPHeaders = ["Content-Type": "application/json"]

    package static func error(_ status: HTTPResponseStatus, _ message: String) -> Response {
        .json(status, "{\"message\":\(JSONString.quoted(message))}")
    }
}

package struct APIError: Error, Sendable {
    package var status: HTTPResponseStatus
    package var message: String

    package init(_ status: HTTPResponseStatus, _ message: String) {
        self.status = status
        self.message = message
    }
}

/// The bytes of a request's body, in order, read from the socket only as fast as they are asked for.
///
/// One consumer, one pass: the handler of the request while it runs, then the connection, which skips the rest.
package struct RequestBody: AsyncSequence, Sendable {
    package typealias Element = ByteBuffer
    private let nextPart: @Sendable () async throws -> ByteBuffer?

    /// Nil for a body that comes from no connection.
    var watch: BodyWatch?
    var client: ClientAccount?
    /// The router sets these for the handler.
    var account: BodyAccount?
    var declaredBytes: Int?

    init(source: PartReader, client: ClientAccount? = nil) {
        nextPart = { try await source.nextBodyPart() }
        (watch, self.client) = (source.watch, client)
    }

    /// A body that comes from no connection. `nextPart` returns nil at the end.
    package init(nextPart: @escaping @Sendable () async throws -> ByteBuffer?) { self.nextPart = nextPart }

    package struct AsyncIterator: AsyncIteratorProtocol {
        let nextPart: @Sendable () async throws -> ByteBuffer?
        package func next() async throws -> ByteBuffer? { try await nextPart() }
    }

    package func makeAsyncIterator() -> AsyncIterator { AsyncIterator(nextPart: nextPart) }
}

/// Sends the parts of a streamed body; a call returns when the kernel has taken the bytes.
package struct BodyWriter: Sendable {
    private let send: @Sendable (ByteBuffer) async throws -> Void
    /// Closes the connection without waiting for writes.
    package let abort: @Sendable () -> Void

    init(wire: WireSender, client: ClientAccount) {
        send = { bytes in
            let place = try client.willSend(bytes.readableBytes)
            defer { place?.release() }
            try await wire.send(.body(bytes))
        }
        abort = { wire.channel.close(promise: nil) }
    }

    /// A writer that belongs to no connection. `send` must return when its task is cancelled.
    package init(send: @escaping @Sendable (ByteBuffer) async throws -> Void) {
        self.send = send
        abort = {}
    }

    package func write(_ bytes: ByteBuffer) async throws { try await send(bytes) }
    package func write(_ text: String) async throws { try await write(ByteBuffer(string: text)) }
}

/// A hijacked connection: `input` ends when the client half-closes, `output` goes on.
package struct RawConnection: Sendable {
    package let input: RequestBody
    package let output: BodyWriter

    package init(input: RequestBody, output: BodyWriter) { (self.input, self.output) = (input, output) }
}
