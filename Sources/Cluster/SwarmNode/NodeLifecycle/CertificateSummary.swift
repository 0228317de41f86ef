package import SwarmCore

package enum CertifiedRole: Sendable, Equatable { case worker, manager }

/// What renewal needs to know about a certificate.
package struct CertificateSummary: Sendable, Equatable {
    /// Renewal is due at a random point in this range of the certificate's life, in percent, so that nodes that joined
    /// together do not renew together.
    package static let renewalWindow: ClosedRange<Int64> = 50...80

    package var role: CertifiedRole
    package var validFrom: Timestamp
    package var validUntil: Timestamp
    /// How long before its issue the certificate became valid, to allow for clocks that differ.
    package var backdate: Duration

    package init(role: CertifiedRole, validFrom: Timestamp, validUntil: Timestamp, backdate: Duration) {
        (self.role, self.validFrom, self.validUntil, self.backdate) = (role, validFrom, validUntil, backdate)
    }

    /// Whether it is valid, or would be on a clock that is ahead by up to `backdate`.
    package func isUsable(at time: Timestamp) -> Bool { validFrom <= time + backdate && time < validUntil }

    /// The life counts from the issue. Counted from `validFrom`, a certificate for one hour would be old at once.
    package func renewalTime(using generator: inout some RandomNumberGenerator) -> Timestamp {
        let issued = validFrom + backdate < validUntil ? validFrom + backdate : validFrom
        let percent = max(0, validUntil.seconds - issued.seconds) / 100
        let range = percent * Self.renewalWindow.lowerBound...percent * Self.renewalWindow.upperBound
        return issued + .seconds(Int64.random(in: range, using: &generator))
    }
}
