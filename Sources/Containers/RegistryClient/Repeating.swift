import HostSystem
import SwarmCore

/// Runs an exchange that does no harm when it is made again, until it succeeds or can only fail.
nonisolated(nonsending) func repeating<Value>(
    _ body: nonisolated(nonsending) () async throws(TransferFailure) -> Value
) async throws(SwarmError) -> Value {
    var backoff = Backoff(initial: .milliseconds(200), maximum: .seconds(2))
    var generator = SystemRandomNumberGenerator()
    var retryAfter = RetryAfter()
    while true {
        do throws(TransferFailure) {
            return try await body()
        } catch {
            let limit = error.retryAfter == nil ? exchangesMax : throttledExchangesMax
            guard error.mayRetry, backoff.attempts + 1 < limit,
                let delay = retryAfter.delay(demanded: error.retryAfter, backoff: backoff.next(using: &generator))
            else { throw error.error }
            // Cancellation is looked at next.
            try? await Task.sleep(for: delay)
            guard !Task.isCancelled else { throw error.error }
        }
    }
}

/// How often an exchange is made before a server's failure counts.
private let exchangesMax = 3
/// The same for a server that sends `Retry-After`.
private let throttledExchangesMax = 5
