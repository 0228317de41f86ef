import FoundationEssentials
import NIOCore
import NIOHTTP1
import SwarmCore

/// Sends an API request over a stream, and turns what the node sends back into a response.
package struct RequestForwarding: Sendable {
    /// The largest response that is not streamed.
    static let responseBytes = 4 << 20

    private struct ErrorBody: Decodable {
        var message: String
    }

    private let stream: ClientStream

    package init(over stream: ClientStream) { self.stream = stream }

    /// Forwards the request with `segments` as its path.
    ///
    /// An error response is thrown as an `APIError`, like that of a local handler. A broken stream throws a
    /// `SwarmError`.
    package func forward(_ request: Request, segments: [String]) async throws -> Response {
        let first = try StreamMessage(head: ForwardedRequestHead(request, segments: segments))
        if request.method == .GET || request.method == .HEAD {
            try await stream.send([first, StreamMessage(.end)])
        } else if try await stream.send([first]) {
            try await send(request.body)
        }
        let head = try await stream.receive().head(as: ForwardedResponseHead.self)
        var response = try head.response()
        switch head.body {
        case .bytes:
            let bytes = try await collect()
            guard head.status < 400 else {
                let body = try? JSONDecoder().decode(ErrorBody.self, from: Data(bytes))
                throw APIError(response.status, body?.message ?? "the node answered with the status \(head.status)")
            }
            response.body = .bytes(ByteBuffer(bytes: bytes))
        case .stream: response.body = .stream { try await deliver(to: $0) }
        case .hijack:
            let isFramed = response.headers["Content-Type"] == ["application/vnd.docker.multiplexed-stream"]
            response.body = .hijack { try await relay($0, isFramed: isFramed) }
        }
        return response
    }

    /// If reading fails, the node gets no `end`, and so cannot take a part of the body for all of it.
    private func send(_ body: RequestBody) async throws {
        for try await part in body {
            guard try await stream.send(StreamMessage.data(part.allBytes)) else { return }
        }
        try Task.checkCancellation()
        try await stream.send([StreamMessage(.end)])
    }

    private func collect() async throws(SwarmError) -> [UInt8] {
        defer { stream.close() }
        var bytes: [UInt8] = []
        while let part = try await stream.receive().part() {
            bytes += part
            guard bytes.count <= Self.responseBytes else {
                throw SwarmError(.resourceExhausted, "the response exceeds \(Self.responseBytes) bytes")
            }
        }
        return bytes
    }

    /// Repeats the node's writes whole, so that a broken stream does not end in the middle of a frame.
    private func deliver(to writer: BodyWriter) async throws {
        defer { stream.close() }
        var pending = ByteBuffer()
        while true {
            let message = try await stream.receive()
            guard let part = try message.part() else { return }
            pending.writeBytes(part)
            if message.kind == .partialData, pending.readableBytes < StreamLimits.windowBytes { continue }
            try await writer.write(pending)
            pending = ByteBuffer()
        }
    }

    /// Docker's frame for an error of the daemon, which makes a client fail.
    private static func errorFrame(_ error: SwarmError) -> ByteBuffer {
        let text = "the connection to the container's node was lost: \(error)\n"
        var frame = ByteBuffer(bytes: [3, 0, 0, 0])
        frame.writeInteger(UInt32(text.utf8.count))
        frame.writeString(text)
        return frame
    }

    /// The end of the client's input is passed on. The end of the node's output ends the connection.
    private func relay(_ raw: RawConnection, isFramed: Bool) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            // The output decides the result: what the node has sent is delivered even if the input fails.
            group.addTask { try? await send(raw.input) }
            defer { group.cancelAll() }
            do { try await deliver(to: raw.output) } catch let error as SwarmError where isFramed {
                // A command may have succeeded although its output did not arrive.
                try await raw.output.write(Self.errorFrame(error))
            }
        }
    }
}
