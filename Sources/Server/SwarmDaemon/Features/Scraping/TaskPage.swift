import EngineHTTP
import HostSystem
import NIOCore
import NIOHTTP1
import NIOPosix
import SwarmCore
import SwarmModel
import Synchronization

/// One task's page of metrics. It counts against the node's budget until it has been sent.
final class TaskPage: Sendable {
    private static let maximumBytes: Int = 8 << 20
    private static let pieceSize: Int = 64 << 10
    private static let pool = AsyncPool(
        PoolLimits(
            "pages of metrics on this node", unit: .bytes, places: 96 << 20, share: 64 << 20, reserved: 0, hold: nil))

    private let bytes: Mutex<[UInt8]> = Mutex([])
    /// One for each piece.
    private let places: Mutex<[AsyncPool.Place]> = Mutex([])
    private let owner: PoolOwner

    private init(_ owner: PoolOwner) { self.owner = owner }

    /// Closes the connection. Only cancellation limits the time, and redirects are not followed.
    static func fetch(
        _ target: HTTPProbeTarget, over connection: ProbeConnection, for owner: PoolOwner = .noStack
    ) async throws -> Response {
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
        let page: TaskPage = TaskPage(owner)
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
        let size: Int = bytes.withLock {
            $0 += piece.readableBytesView
            return $0.count
        }
        guard size <= Self.maximumBytes else { throw SwarmError(.resourceExhausted, "the page is larger than 8 MiB") }
        while places.withLock({ $0.count }) * Self.pieceSize < size {
            let place: AsyncPool.Place = try Self.pool.take(for: owner, weight: Self.pieceSize)
            places.withLock { $0.append(place) }
        }
    }

    private func send(to writer: BodyWriter) async throws {
        let all: [UInt8] = bytes.withLock { $0 }
        for start in stride(from: 0, to: all.count, by: Self.pieceSize) {
            try await writer.write(ByteBuffer(bytes: all[start...].prefix(Self.pieceSize)))
        }
    }
}
