package import SwarmCore

/// Limits how often a node asks for a certificate with the role that its leader reports.
///
/// Managers certify the role in their store. While the leader has not applied that role (for example, because it cannot
/// reach a new manager directly), each new certificate is like the last, so the node asks less and less often. It never
/// stops: the role in the store may change back, and the node is not told of that.
package struct RoleRequests: Sendable {
    private var role: CertifiedRole?
    private var leader: String?
    private var retry = Retry(initial: .seconds(1), maximum: .seconds(3600))

    package init() {}

    /// The role to ask for now, if the node has another one.
    package mutating func due(_ role: CertifiedRole?, by leader: String?, at now: Instant) -> CertifiedRole? {
        // A moment without a leader changes nothing.
        guard let role else { return nil }
        if role != self.role || leader != self.leader { retry.reset() }
        (self.role, self.leader) = (role, leader)
        return retry.isDue(at: now) ? role : nil
    }

    package mutating func received(
        _ role: CertifiedRole, at now: Instant, using generator: inout some RandomNumberGenerator
    ) {
        if role != self.role { retry.failed(at: now, using: &generator) }
    }
}
