package import NIOHTTP1
package import SwarmCore

/// The waits that a registry demands with `Retry-After` (RFC 9110, section 10.2.3) during one request and its retries.
package struct RetryAfter {
    /// The longest total wait. A request that would have to wait longer fails at once.
    package static let maximumWait = Duration.seconds(60)
    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]

    private var waited = Duration.zero

    package init() {}

    /// The delay before the next attempt, at least `backoff`. Returns nil if the demanded wait exceeds the limit.
    package mutating func delay(demanded: Duration?, backoff: Duration) -> Duration? {
        waited += demanded ?? .zero
        return waited <= Self.maximumWait ? max(demanded ?? .zero, backoff) : nil
    }

    /// Reads seconds or a date. A date counts from the response's `Date`, so that clock skew does not matter.
    package static func demanded(by headers: HTTPHeaders, now: Timestamp) -> Duration? {
        guard let value = headers.first(name: "retry-after") else { return nil }
        if let seconds = UInt32(value) { return .seconds(seconds) }
        guard let time = date(value) else { return nil }
        return max(.zero, time - (headers.first(name: "date").flatMap(date) ?? now))
    }

    /// `Sun, 06 Nov 1994 08:49:37 GMT`.
    private static func date(_ text: String) -> Timestamp? {
        let parts = text.split(separator: " ").map(String.init)
        guard parts.count == 6, let index = months.firstIndex(of: parts[2]) else { return nil }
        return Timestamp("\(parts[3])-\(index < 9 ? "0" : "")\(index + 1)-\(parts[1])T\(parts[4])Z")
    }
}
