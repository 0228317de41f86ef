import NIOCore
import SwarmCore
import Synchronization
import Testing

@testable import Dashboard

@Suite(.timeLimit(.minutes(2))) struct ClusterFeedTests {
    private let source = FakeSource()

    /// The lines of one client. It is cancelled when the stream is dropped.
    private func lines(of feed: ClusterFeed) -> AsyncThrowingStream<JSON, any Error> {
        AsyncThrowingStream { lines in
            let task = Task {
                let pending = Mutex<[UInt8]>([])
                do {
                    try await feed.follow(.all, disconnect: {}) { part in
                        try pending.withLock { bytes in
                            bytes += part.readableBytesView
                            guard bytes.last == 10 else { return }
                            lines.yield(try JSON(String(decoding: bytes, as: UTF8.self)))
                            bytes = []
                        }
                    }
                    lines.finish()
                } catch { lines.finish(throwing: error) }
            }
            lines.onTermination = { _ in task.cancel() }
        }
    }

    @Test func `a client gets a snapshot, changes and heartbeats until the node stops being a manager`() async throws {
        // The snapshot is longer than one part.
        source.state.withLock { $0.swarm.addService("big", on: Array(repeating: "n1", count: 400)) }
        var seen: [String] = []
        for try await line in lines(of: ClusterFeed(source)) {
            switch line["Type"].string {
            case "snapshot" where seen.isEmpty:
                #expect(line["Tasks"].elements.count == 400)
                source.state.withLock { $0.swarm.addService("web") }
            case "change" where seen == ["snapshot"]: #expect(line["Services"].ids == ["web"])
            case "heartbeat" where seen == ["snapshot", "change"]: source.state.withLock { $0.isManager = false }
            default: continue
            }
            seen.append(line["Type"].string ?? "")
        }
        #expect(seen == ["snapshot", "change", "heartbeat"])
    }

    @Test func `a later client does not get an earlier client's snapshot`() async throws {
        let feed = ClusterFeed(source)
        var first = lines(of: feed).makeAsyncIterator()
        #expect(try await first.next()?["Services"].ids == [])
        source.state.withLock { $0.swarm.addService("web") }
        var second = lines(of: feed).makeAsyncIterator()
        #expect(try await second.next()?["Services"].ids == ["web"])
        #expect(try await first.next() != nil)
    }

    @Test func `a client that stops reading is disconnected after the timeout`() async throws {
        let (closed, close) = AsyncStream.makeStream(of: Void.self)
        await #expect(throws: CancellationError.self) {
            try await ClusterFeed(source).follow(.all, disconnect: { close.finish() }) { _ in
                for await _ in closed {}
                throw CancellationError()
            }
        }
        #expect(source.now() - FakeSwarm.start >= ClusterFeed.writeTimeout)
    }

    @Test(arguments: [(Backlog.maximumLines, 1), (2, Backlog.maximumBytes / 2)])
    func `a backlog beyond a limit is replaced by a snapshot`(lines: Int, size: Int) {
        var backlog = Backlog()
        var taken: [Int?] = [backlog.take()?.count]
        for count in [lines, lines + 1, 1] {
            for _ in 0..<count { backlog.append(ByteBuffer(repeating: 10, count: size)) }
            taken.append(backlog.take()?.count)
        }
        #expect(taken == [nil, lines, nil, 1])
    }
}
