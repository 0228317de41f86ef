import ClusterSecurity
import Dispatching
import LibCrypto
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Transport

/// This node's own certificate and trusted roots: performs what `CertificateMachine` decides.
@NodeLoop
final class Certificates {
    private let context: NodeContext
    private let driver: NodeDriver
    private let issuer: CertificateIssuer
    private let announcer: NodeAnnouncer
    private let repair: SessionRepair
    /// Created at the session's first event.
    private var machine: CertificateMachine?

    init(
        _ context: NodeContext, _ driver: NodeDriver, _ issuer: CertificateIssuer, _ announcer: NodeAnnouncer,
        _ repair: SessionRepair
    ) {
        (self.context, self.driver, self.issuer) = (context, driver, issuer)
        (self.announcer, self.repair) = (announcer, repair)
    }

    func reset() { machine = nil }
    func check() { start(receive(.check)) }
    func renewSoon() { start(receive(.needed)) }

    /// A manager that has the CA's key can certify itself, however long it was off.
    func renewIfExpired() async {
        guard let session = driver.session, driver.store.cluster?.rootKey != nil else { return }
        for case .renew(let method) in receive(.started) { await renew(session, by: method) }
    }

    /// Trusts the roots at once if this node's certificate allows that. Otherwise asks for one that does.
    func follow(_ wanted: WantedRoots) throws(SwarmError) {
        guard let session = driver.session else { return }
        let identity = session.identity
        let trust = try TrustBundle(pem: Array(wanted.roots.utf8), clusterID: identity.principal.clusterID)
        let isIssued = trust.roots.first.map { identity.certificate.isSigned(by: $0) } ?? false
        let effects = receive(.rootsAnnounced(epoch: wanted.epoch, isIssuedByFirst: isIssued))
        guard effects == [.trustRoots] else { return start(effects) }
        raiseRootEpoch(of: session, to: wanted.epoch)
        // With one root left, no node needs the cross-signed certificate.
        let chain = trust.roots.count == 1 ? [identity.certificate] : identity.chain
        guard trust != identity.trust || chain != identity.chain else { return }
        try install(identity.renewed(key: identity.key, chain: chain, trust: trust), in: session)
        context.logger.info("trusted root CAs updated", metadata: ["roots": "\(trust.roots.count)"])
    }

    private func receive(_ event: CertificateMachine.Event) -> [CertificateMachine.Effect] {
        guard let facts = facts() else { return [] }
        let now = context.clock.now()
        var next = machine ?? CertificateMachine(at: now, seed: .random(in: 0...UInt64.max))
        defer { machine = next }
        return next.receive(event, facts, at: now, time: context.clock.timestamp())
    }

    private func facts() -> CertificateMachine.Facts? {
        guard let session = driver.session, let node = driver.machine else { return nil }
        var facts = CertificateMachine.Facts(
            certificate: session.identity.summary, rootEpoch: session.record.rootEpoch ?? 0)
        facts.leader = node.session.leader?.nodeID
        // A manager with a damaged log keeps its role until the others have surely continued without it.
        if session.damage == nil || repair.isDemotionConfirmed {
            facts.wantedRole = node.session.isManager.map { $0 ? .manager : .worker }
        }
        // Log, leader and store must all agree. A log that lags would have the node sign its former role for ever.
        if node.isManager, node.session.isManager != false, node.store.nodes[node.nodeID]?.spec.role == "manager",
            let cluster = node.store.cluster, cluster.rootKey != nil
        {
            facts.signingEpoch = cluster.rootEpoch ?? 0
        }
        return facts
    }

    private func start(_ effects: [CertificateMachine.Effect]) {
        guard let session = driver.session else { return }
        if effects.contains(.warnAboutClock) {
            context.logger.error(
                "this node's certificate is not yet valid, so peers reject it: check this node's clock",
                metadata: ["certificate.valid_from": "\(session.identity.summary.validFrom)"])
        }
        for case .renew(let method) in effects { Task { await renew(session, by: method) } }
    }

    private func renew(_ session: SwarmSession, by method: CertificateMachine.Method) async {
        do throws(SwarmError) {
            let key = P256PrivateKey.generate()
            let grant = try await request(for: key, session.identity, by: method)
            if session === driver.session { try accept(grant, key, session) }
        } catch {
            guard session === driver.session else { return }
            _ = receive(.failed)
            context.logger.warning("failed to renew the node certificate; retrying", metadata: ["error": "\(error)"])
        }
    }

    private func accept(_ grant: RenewalGrant, _ key: P256PrivateKey, _ session: SwarmSession) throws(SwarmError) {
        let trust = try TrustBundle(pem: Array(grant.roots.utf8), clusterID: session.identity.principal.clusterID)
        let renewed = try session.identity.renewed(key: key, chain: CertificateText.parse(grant.chain), trust: trust)
        let effects = receive(.granted(renewed.summary, rootEpoch: grant.rootEpoch))
        guard effects != [.reject] else {
            throw SwarmError(
                .failedPrecondition,
                "the renewed certificate is expired or not yet valid: check the clocks on this node and the manager")
        }
        guard effects == [.install] else { return }
        try install(renewed, in: session)
        raiseRootEpoch(of: session, to: grant.rootEpoch)
        _ = receive(.installed)
        context.logger.info(
            "node certificate renewed",
            metadata: [
                "node.role": "\(renewed.principal.role.rawValue)",
                "certificate.expiry": "\(renewed.summary.validUntil)",
            ])
    }

    private func install(_ identity: NodeIdentity, in session: SwarmSession) throws(SwarmError) {
        try session.replaceIdentity(identity)
        announcer.announce()
    }

    private func raiseRootEpoch(of session: SwarmSession, to epoch: UInt64) {
        if epoch > session.record.rootEpoch ?? 0 { session.updateRecord { $0.rootEpoch = epoch } }
    }

    private func request(
        for key: P256PrivateKey, _ identity: NodeIdentity, by method: CertificateMachine.Method
    ) async throws(SwarmError) -> RenewalGrant {
        switch method {
        case .signLocally:
            guard let cluster = driver.store.cluster else { throw SwarmError(.unavailable, SwarmText.preparing) }
            return try await issuer.issue(
                X509Request.forNode(key: key), to: identity.principal.nodeID, by: cluster, role: "manager")
        case .askManager:
            let request = RenewalRequest(request: Base64.string(try X509Request.forNode(key: key).der))
            return try await ManagerClient(driver: driver).call(ClusterCall.renew, request)
        case .reenrol: return try await ReenrolmentClient(context, driver, identity, newKey: key).run()
        }
    }
}
