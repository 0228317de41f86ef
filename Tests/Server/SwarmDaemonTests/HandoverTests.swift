import NIOCore
import NIOPosix
import Testing

@testable import SwarmDaemon

@Suite(.timeLimit(.minutes(1))) struct HandoverTests {
    let loop = MultiThreadedEventLoopGroup.singleton.next()

    @Test func workOfOneTurnArrivesTogetherAfterThatTurn() async {
        let handover = Handover(to: loop)
        let (done, note) = AsyncStream.makeStream(of: String.self)
        loop.execute {
            handover.execute { note.yield("first") }
            loop.execute { note.yield("other") }
            handover.execute { note.yield("second") }
        }
        #expect(await done.prefix(3).reduce(into: []) { $0.append($1) } == ["other", "first", "second"])
    }

    @Test func fullBurstDoesNotWaitForTheEndOfTheTurn() async {
        let handover = Handover(to: loop)
        let (done, note) = AsyncStream.makeStream(of: String.self)
        loop.execute {
            for _ in 0..<Handover.burstMax { handover.execute { note.yield("burst") } }
            loop.execute { note.yield("other") }
        }
        #expect(await done.first { _ in true } == "burst")
    }

    @Test func workFromManyThreadsArrivesOnceAndInOrder() async throws {
        let (senders, pieces) = (4, 5000)
        let handover = Handover(to: loop)
        let (done, note) = AsyncStream.makeStream(of: (sender: Int, piece: Int?).self)
        let origins = MultiThreadedEventLoopGroup(numberOfThreads: senders - 1)
        for sender in 0..<senders {
            @Sendable func send() {
                for piece in 0..<pieces { handover.execute { note.yield((sender, loop.inEventLoop ? piece : nil)) } }
            }
            if sender == 0 { Task.detached { send() } } else { origins.next().execute(send) }
        }
        var arrived = [[Int?]](repeating: [], count: senders)
        for await (sender, piece) in done.prefix(senders * pieces) { arrived[sender].append(piece) }
        #expect(arrived.allSatisfy { $0 == (0..<pieces).map(Optional.some) })
        try await origins.shutdownGracefully()
    }
}
