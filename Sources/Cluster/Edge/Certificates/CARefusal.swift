package import SwarmCore

/// What is known about an error response of the CA.
package struct CARefusal: Sendable, Equatable {
    /// Zero if it is unknown.
    package var status: Int
    /// Empty if it is unknown, like the reason.
    package var url: String
    package var reason: String
    /// From `Retry-After`.
    package var wait: Duration?

    /// An order sits out a wait up to this long, and fails at a longer one.
    package static let waitMax: Duration = .seconds(5)

    package init(status: Int, url: String, reason: String, wait: Duration?) {
        (self.status, self.url, self.reason, self.wait) = (status, url, reason, wait)
    }

    /// Whether the same request may succeed later.
    package var isTemporary: Bool { status == 429 || status == 503 || isRateLimit }
    package var hasReasonAndTime: Bool { !reason.isEmpty && (wait != nil || timeInReason != nil) }

    package func hasType(_ name: String) -> Bool { reason.hasPrefix("urn:ietf:params:acme:error:" + name) }

    private var isRateLimit: Bool { hasType("rateLimited") }

    /// As Let's Encrypt words it.
    private var timeInReason: Timestamp? {
        guard let words = reason.firstRange(of: "retry after ") else { return nil }
        return Timestamp(String(reason[words.upperBound...].prefix(19)).replacing(" ", with: "T") + "Z")
    }

    package func failure(at now: Timestamp, hiding environment: [String]) -> OrderFailure {
        let end: Timestamp? = wait.map { now + min($0, .hours(365 * 24)) } ?? timeInReason
        var text: String = status == 0 ? "the CA refused" : "the CA refused with status \(status)"
        if let end { text += " until \(end.description.prefix(19))Z" }
        if !reason.isEmpty { text += ": " + reason }
        return OrderFailure(end != nil || isRateLimit ? .rateLimited(until: end) : .refused, text, hiding: environment)
    }
}
