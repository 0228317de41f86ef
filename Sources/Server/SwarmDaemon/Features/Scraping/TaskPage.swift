import EngineHTTP
import NIOCore
import NIOHTTP1
import NIOPosix
import SwarmCore
import SwarmModel
import Synchronization

/// One task's page of metrics. It counts against the node's budget until it has been sent.
final class TaskPage: Sendable {
    private static let maximumBytes: Int = 8 << 20
    private static let maximumHeldBytes: Int = 64 << 20
    private static let pieceSize: Int = 64 << 10
    private static let heldBytes: Atomic<Int> = Atomic(0)

    private let bytes: Mutex<[UInt8]> = Mutex([])

    deinit { Self.heldBytes.subtract(bytes.withLock { $0.count }, ordering: .relaxed) }

    /// Closes the connection. Only cancellation limits the time, and redirects are not followed.
    static func fetch(_ target: HTTPProbeTarget, over connection: ProbeConnection) async throws -> Response {
        let socket = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .withConnectedSocket(connection.descriptor) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHTTPClientHandlers()
                    return try NIOAsyncChannel<HTTPClientResponsePart, HTTPClientRequestPart>(
                        wrappingChannelSynchronously: channel)
                }
            }
        let plain: String = "text/plain; version=0.0.4"
        let headers: HTTPHeaders = [
            "Host": "localhost:\(target.port)", "User-Agent": "swarmd-scrape", "Accept": plain + ", */*; q=0.1",
            "Connection": "close",
        ]
        let request = HTTPRequestHead(version: .http1_1, method: .GET, uri: target.path, headers: headers)
        let page: TaskPage = TaskPage()
        let type: String = try await socket.executeThenClose { inbound, outbound in
            try await outbound.write(contentsOf: [.head(request), .end(nil)])
            var given: String = ""
            for try await part in inbound {
                switch part {
                case .head(let head):
                    guard head.status.code == 200 else {
                        throw SwarmError(.unavailable, "the task answered with status \(head.status.code)")
                    }
                    given = head.headers.first(name: "Content-Type") ?? ""
                case .body(let piece): try page.append(piece)
                case .end: return given.hasPrefix("application/openmetrics-text") ? given : plain
                }
            }
            throw SwarmError(.unavailable, "the task closed the connection early")
        }
        return Response(.ok, headers: ["Content-Type": type], body: .stream { try await page.send(to: $0) })
    }

    private func append(_ piece: ByteBuffer) throws(SwarmError) {
        let held: Int = Self.heldBytes.add(piece.readableBytes, ordering: .relaxed).newValue
        let size: Int = bytes.withLock {
            $0 += piece.readableBytesView
            return $0.count
        }
        guard size <= Self.maximumBytes else { throw SwarmError(.resourceExhausted, "the page is larger than 8 MiB") }
        guard held <= Self.maximumHeldBytes else {
            throw SwarmError(.resourceExhausted, "the node already holds 64 MiB of pages")
        }
    }

    private func send(to writer: BodyWriter) async throws {
        let all: [UInt8] = bytes.withLock { $0 }
        for start in stride(from: 0, to: all.count, by: Self.pieceSize) {
            try await writer.write(ByteBuffer(bytes: all[start...].prefix(Self.pieceSize)))
        }
    }
}
