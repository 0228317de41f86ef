package import SwarmCore
package import SwarmModel

/// Limits failed authentications for each source, with the generic cell rate algorithm.
package struct FailureLimiter: Sendable {
    package static let burst = 30
    package static let interval: Duration = .seconds(1)
    /// Further sources share one allowance.
    package static let sourcesMax = 4096

    /// When each source has its whole burst again.
    private var recoveredAt: [String: Instant] = [:]
    private var nextSweep: Instant?

    package init() {}

    package var sourceCount: Int { recoveredAt.count }

    /// Counts a failure. Returns false if the source has had too many.
    package mutating func admit(_ source: String, at now: Instant) -> Bool {
        if recoveredAt.count >= Self.sourcesMax, now >= nextSweep ?? now {
            recoveredAt = recoveredAt.filter { $0.value > now }
            nextSweep = now + Self.interval
        }
        let key = recoveredAt.count < Self.sourcesMax || recoveredAt[source] != nil ? source : ""
        let recovery = max(recoveredAt[key] ?? now, now) + Self.interval
        guard recovery - now <= Self.interval * Self.burst else { return false }
        recoveredAt[key] = recovery
        return true
    }

    /// What a client cannot change by connecting again: its user, or its address without the port.
    package static func source(of identity: Principal.Identity) -> String {
        switch identity {
        case .unix(let uid, _, _): "user \(uid)"
        case .certificate(_, let address), .tcp(let address):
            String(address[..<(address.lastIndex(of: ":") ?? address.endIndex)])
        case .daemon: "swarmd"
        }
    }
}
