/// The outcome of one request to a collector.
enum CollectorResponse: Sendable, Equatable {
    case answered(status: UInt, retryAfter: Duration? = nil, body: [UInt8] = [])
    /// The connection failed, or the answer did not arrive in time.
    case unreachable(String)

    /// Nil if the collector accepted the request.
    var failure: String? {
        switch self {
        case .answered(let status, _, _): (200..<300).contains(status) ? nil : "HTTP status \(status)"
        case .unreachable(let reason): reason
        }
    }

    /// OTLP allows a retry only after these responses.
    var isRetryable: Bool {
        guard case .answered(let status, _, _) = self else { return true }
        return [429, 502, 503, 504].contains(status)
    }
}

/// Decides whether and when a batch is sent again.
enum ExportRetry {
    static let attemptsMax = 5
    static let retryAfterMax: Duration = .seconds(60)

    /// Returns nil if the batch is not sent again. `attempt` starts at 1, and `jitter` is random from 0 to 1.
    static func delay(after response: CollectorResponse, attempt: Int, jitter: Double) -> Duration? {
        guard response.isRetryable, attempt < attemptsMax else { return nil }
        let backoff = Duration.seconds(1 << (attempt - 1)) * (0.5 + jitter)
        guard case .answered(_, let requested?, _) = response else { return backoff }
        return max(backoff, min(requested, retryAfterMax))
    }
}
