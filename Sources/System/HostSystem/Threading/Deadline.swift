package import SwarmCore

/// Limits the time that a caller waits.
package enum Deadline {
    /// Cancels `body` and throws after `limit`, without waiting for `body` to notice.
    package static func run<Value: Sendable>(
        within limit: Duration, _ subject: String, _ body: @escaping @Sendable () async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let result: Result<Value, SwarmError>? = await value(within: limit) {
            do throws(SwarmError) { return .success(try await body()) } catch { return .failure(error) }
        }
        if let result { return try result.get() }
        throw SwarmError(
            .deadlineExceeded, "\(subject) did not respond within \(GoDuration.format(limit.wholeNanoseconds))")
    }

    /// The same, but returns nil after `limit`.
    package static func value<Value: Sendable>(
        within limit: Duration, _ body: @escaping @Sendable () async -> Value
    ) async -> Value? {
        let (results, sink) = AsyncStream<Value>.makeStream(bufferingPolicy: .bufferingOldest(1))
        let work = Task { sink.yield(await body()) }
        let timer = Task {
            try? await Task.sleep(for: limit)
            sink.finish()
        }
        defer {
            work.cancel()
            timer.cancel()
        }
        for await result in results { return result }
        return nil
    }
}
