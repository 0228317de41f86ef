/// Runs code that pulls its input, such as libarchive, over an asynchronous stream. The code gets a thread of its own,
/// which ends with the reader at the latest.
///
/// `@unchecked Sendable`: one caller at a time awaits `next()`, and the thread runs only while that caller waits.
package final class BlockingReader<Element: Sendable>: @unchecked Sendable {
    fileprivate enum Pause { case forInput, forOutput, ended((any Error)?) }

    /// The thread's side. Its calls throw once the reader is gone.
    package final class Pipe: @unchecked Sendable {
        fileprivate var input: ArraySlice<[UInt8]> = []
        fileprivate var hasInputEnded = false
        fileprivate var output: ArraySlice<Element> = []
        fileprivate var caller: CheckedContinuation<Pause, Never>?
        fileprivate let wakeUp = WakeUp()
        private var producedBytes = 0

        /// The next piece of the stream, or nil at its end.
        package func read() throws -> [UInt8]? {
            while input.isEmpty && !hasInputEnded { try pause(.forInput) }
            return input.popFirst()
        }

        package func write(_ element: Element) { output.append(element) }

        /// Wraps a source that expands the stream, so that the output stays small and a cancellation is noticed.
        package func paced(_ source: @escaping () throws -> [UInt8]?) -> () throws -> [UInt8]? {
            { [self] in
                if producedBytes >= 1 << 20 { try pause(.forOutput) }
                let piece = try source()
                producedBytes += piece?.count ?? 0
                return piece
            }
        }

        private func pause(_ reason: Pause) throws {
            producedBytes = 0
            if let waiting = caller.take() {
                waiting.resume(returning: reason)
                wakeUp.wait()
            }
            guard caller != nil else { throw CancellationError() }
        }
    }

    private let source: () async throws -> [UInt8]?
    private let pipe = Pipe()
    private var pause = Pause.forInput
    private var receivedBytes = 0

    package init(_ stream: some AsyncSequence<[UInt8], any Error>, _ body: @escaping @Sendable (Pipe) throws -> Void) {
        var iterator = stream.makeAsyncIterator()
        source = { try await iterator.next(isolation: nil) }
        Task.detached(executorPreference: BlockingThread()) { [pipe] in
            pipe.wakeUp.wait()
            var failure: (any Error)?
            do {
                try body(pipe)
                // The sender may still fail after the part that the code needs.
                while try pipe.read() != nil {}
            } catch { failure = error }
            pipe.caller.take()?.resume(returning: .ended(failure))
        }
    }

    deinit { pipe.wakeUp.post() }

    /// What the code wrote next, or nil once it has returned.
    package func next() async throws -> Element? {
        while pipe.output.isEmpty {
            if case .ended(let failure) = pause {
                guard let failure else { return nil }
                throw failure
            }
            if case .forInput = pause { try await gather() }
            // A cancelled stream ends early without an error.
            try Task.checkCancellation()
            pipe.output = []
            pause = await withCheckedContinuation {
                pipe.caller = $0
                pipe.wakeUp.post()
            }
        }
        return pipe.output.popFirst()
    }

    /// A change of threads is costly, so a long stream is passed on in batches of up to 512 KiB.
    private func gather() async throws {
        let goal = receivedBytes + min(receivedBytes / 16, 512 << 10)
        pipe.input = []
        repeat {
            guard let piece = try await source() else { return pipe.hasInputEnded = true }
            pipe.input.append(piece)
            receivedBytes += piece.count
        } while receivedBytes < goal
    }
}
