package import SwarmCore

/// Decides when and how a node renews its certificate, and which roots it trusts.
package struct CertificateMachine: Sendable {
    /// What is true of the node when an event arrives.
    package struct Facts: Sendable {
        package var certificate: CertificateSummary
        /// Counts changes of the swarm's root. The node never goes back to a lower one.
        package var rootEpoch: UInt64
        /// The role that the leader reports for this node; nil without a leader.
        package var wantedRole: CertifiedRole?
        package var leader: String?
        /// The root epoch in this node's store, if the node is a manager that has the CA's key.
        package var signingEpoch: UInt64?

        package init(certificate: CertificateSummary, rootEpoch: UInt64) {
            (self.certificate, self.rootEpoch) = (certificate, rootEpoch)
        }
    }

    package enum Event: Sendable {
        /// Sent periodically, and when the node's role changes.
        case check
        /// The node cannot work with its certificate: it receives a manager's traffic with a worker's.
        case needed
        /// A node with the CA's key has started. It replaces an expired certificate before anything else.
        case started
        /// The leader or the store names the roots to trust.
        case rootsAnnounced(epoch: UInt64, isIssuedByFirst: Bool)
        /// A renewal returned this certificate.
        case granted(CertificateSummary, rootEpoch: UInt64)
        case installed
        case failed
    }

    package enum Method: Sendable, Equatable {
        case signLocally
        case askManager
        /// Peers refuse an expired certificate, so the node proves that it holds the old key.
        case reenrol
    }

    package enum Effect: Sendable, Equatable {
        /// Answered by `.granted` or `.failed`.
        case renew(Method)
        /// Saves and uses the granted certificate. Answered by `.installed` or `.failed`.
        case install
        /// The granted certificate is not valid by this node's clock. Answered by `.failed`.
        case reject
        case trustRoots
        /// The certificate starts in the future.
        case warnAboutClock
    }

    package static let clockWarningInterval: Duration = .seconds(60)

    package private(set) var isRenewing = false
    private var renewalTime: Timestamp?
    private var notBefore: Instant
    private var backoff = Backoff(initial: .seconds(1), maximum: .seconds(60))
    private var roleRequests = RoleRequests()
    private var generator: SeededGenerator

    package init(at now: Instant, seed: UInt64) {
        // The leader reports a joining manager as a worker until consensus has added it.
        notBefore = now + .seconds(1)
        generator = SeededGenerator(seed: seed)
    }

    package mutating func receive(_ event: Event, _ facts: Facts, at now: Instant, time: Timestamp) -> [Effect] {
        switch event {
        case .check: return check(facts, at: now, time: time)
        case .needed: return renew(facts, at: now, time: time)
        case .started:
            guard time >= facts.certificate.validUntil else { return [] }
            notBefore = now
            return renew(facts, at: now, time: time)
        case .rootsAnnounced(let epoch, let isIssuedByFirst):
            guard epoch >= facts.rootEpoch else { return [] }
            return isIssuedByFirst ? [.trustRoots] : renew(facts, at: now, time: time)
        case .granted(let certificate, let epoch):
            if epoch >= facts.rootEpoch { return certificate.isUsable(at: time) ? [.install] : [.reject] }
            // The root changed while the answer was on its way.
            finishRenewal(facts, at: now, hasSucceeded: true)
        case .installed:
            renewalTime = nil
            finishRenewal(facts, at: now, hasSucceeded: true)
        case .failed: finishRenewal(facts, at: now, hasSucceeded: false)
        }
        return []
    }

    private mutating func check(_ facts: Facts, at now: Instant, time: Timestamp) -> [Effect] {
        let certificate = facts.certificate
        let due = renewalTime ?? certificate.renewalTime(using: &generator)
        renewalTime = due
        let role = roleRequests.due(facts.wantedRole, by: facts.leader, at: now) ?? certificate.role
        guard time < certificate.validFrom else {
            let isDue = time >= min(due, certificate.validUntil) || role != certificate.role
            return isDue ? renew(facts, at: now, time: time) : []
        }
        guard !isRenewing, notBefore <= now else { return [] }
        guard certificate.isUsable(at: time) else { return [.warnAboutClock] + renew(facts, at: now, time: time) }
        // The clock is only a little behind: another certificate would be like this one.
        notBefore = now + Self.clockWarningInterval
        return [.warnAboutClock]
    }

    private mutating func renew(_ facts: Facts, at now: Instant, time: Timestamp) -> [Effect] {
        guard !isRenewing, notBefore <= now else { return [] }
        isRenewing = true
        // A store that has not caught up may still hold a root that was replaced.
        if let epoch = facts.signingEpoch, epoch >= facts.rootEpoch { return [.renew(.signLocally)] }
        return [.renew(facts.certificate.isUsable(at: time) ? .askManager : .reenrol)]
    }

    private mutating func finishRenewal(_ facts: Facts, at now: Instant, hasSucceeded: Bool) {
        isRenewing = false
        if hasSucceeded {
            roleRequests.received(facts.certificate.role, at: now, using: &generator)
            // A certificate with the wrong role delays the next attempt as a failure does.
            if facts.wantedRole ?? facts.certificate.role == facts.certificate.role { backoff.reset() }
        }
        notBefore = now + backoff.next(using: &generator)
    }
}
