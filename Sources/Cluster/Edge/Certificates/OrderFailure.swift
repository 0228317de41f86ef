package import SwarmCore
import SwarmModel

/// Why an order gave no certificate.
package struct OrderFailure: Error, Sendable, Equatable {
    package enum Kind: Sendable, Equatable {
        /// No order has reached the CA, so none counts towards its limits, and other hosts would fail too.
        case notSent
        case rateLimited(until: Timestamp?)
        case refused
    }

    private static let maximumLength: Int = 600

    package let kind: Kind
    package let message: String

    /// The values of `environment` are left out of the message, which viewers can read.
    package init(_ kind: Kind, _ message: String, hiding environment: [String] = []) {
        let values: [String] = environment.map { $0.drop { $0 != "=" }.dropFirst().singleSpaced }
        let text = Redaction.text(message.singleSpaced, hiding: values)
        (self.kind, self.message) = (kind, String(text.prefix(Self.maximumLength)))
    }
}

extension StringProtocol {
    var singleSpaced: String { split(whereSeparator: \.isWhitespace).joined(separator: " ") }
}
