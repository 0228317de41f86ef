package import SwarmCore

/// Limits the time that a caller waits.
package enum Deadline {
    /// Cancels `body` and throws after `limit`, without waiting for `body` to notice.
    package static func run<Value: Sendable>(
        within limit: Duration, _ subject: String, _ body: @escaping @Sendable () async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let (results, sink) = AsyncStream<Result<Value, SwarmError>>.makeStream(bufferingPolicy: .bufferingOldest(1))
        let work = Task {
            do throws(SwarmError) { sink.yield(.success(try await body())) } catch { sink.yield(.failure(error)) }
        }
        let timer = Task {
            try? await Task.sleep(for: limit)
            sink.finish()
        }
        defer {
            work.cancel()
            timer.cancel()
        }
        for await result in results { return try result.get() }
        throw SwarmError(
            .deadlineExceeded, "\(subject) did not respond within \(GoDuration.format(limit.wholeNanoseconds))")
    }
}
