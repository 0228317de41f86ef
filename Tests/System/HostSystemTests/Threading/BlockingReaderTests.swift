import HostSystem
import SwarmCore
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(1))) struct BlockingReaderTests {
    private let input = AsyncThrowingStream<[UInt8], any Error>.makeStream()
    private let failure = SwarmError(.unavailable, "lost")

    @Test func `pieces keep their order, and the code's error comes after its output`() async throws {
        for byte in UInt8.min ... .max { input.continuation.yield([byte]) }
        input.continuation.finish()
        let reader = BlockingReader<[UInt8]>(input.stream) { [failure] pipe in
            while let piece = try pipe.read() { pipe.write(piece) }
            throw failure
        }
        for byte in UInt8.min ... .max { #expect(try await reader.next() == [byte]) }
        await #expect(throws: failure) { try await reader.next() }
    }

    @Test func `the stream's error is thrown even if the code needs no more input`() async {
        input.continuation.yield([1])
        input.continuation.finish(throwing: failure)
        await #expect(throws: failure) { try await BlockingReader<Int>(input.stream) { _ = try $0.read() }.next() }
    }

    @Test(arguments: [false, true])
    func `a cancellation ends code that waits for input or never stops`(isEndless: Bool) async {
        let steps = AsyncStream<Void>.makeStream()
        input.continuation.yield([1])
        let task = Task { [input] in
            try await BlockingReader<Int>(input.stream) { pipe in
                defer { steps.continuation.finish() }
                let source = pipe.paced { isEndless ? [UInt8](repeating: 0, count: 4096) : try pipe.read() }
                _ = try source()
                steps.continuation.yield()
                while try source() != nil {}
            }.next()
        }
        for await _ in steps.stream { task.cancel() }
        await #expect(throws: CancellationError.self) { try await task.value }
    }

    @Test func `code that expands its input runs only a little ahead`() async throws {
        input.continuation.finish()
        let count = Atomic(0)
        let reader = BlockingReader<[UInt8]>(input.stream) { pipe in
            let source = pipe.paced { [UInt8](repeating: 0, count: 256 << 10) }
            while let piece = try source() {
                count.add(1, ordering: .relaxed)
                pipe.write(piece)
            }
        }
        _ = try await reader.next()
        #expect(count.load(ordering: .relaxed) == 4)
    }
}
