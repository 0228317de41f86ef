import ClusterSecurity
import LibCrypto
import Logging
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A manager's answers to callers without a valid certificate: new nodes, and nodes whose certificate expired.
@NodeLoop
final class Enrolment {
    /// At most this many challenges wait for their proof. The oldest is dropped first.
    static let challengesMax = 1024
    static let challengeLifetime: Duration = .seconds(60)

    private let context: NodeContext
    private let driver: NodeDriver
    private let issuer: CertificateIssuer
    private let queue: JoinQueue
    private var challenges: [[UInt8]: Instant] = [:]

    init(_ context: NodeContext, _ driver: NodeDriver, _ issuer: CertificateIssuer) {
        (self.context, self.driver, self.issuer) = (context, driver, issuer)
        queue = JoinQueue(context.clock, NodeView(driver))
    }

    func roots() throws(SwarmError) -> RootsAnswer {
        guard let session = driver.session else { throw SwarmError(.unavailable, SwarmText.notMember) }
        return RootsAnswer(
            roots: String(decoding: session.identity.trust.pem, as: UTF8.self),
            hasPublicAddress: session.record.hasPublicAddress)
    }

    func enrol(_ asked: EnrolmentRequest, from address: String) async throws(SwarmError) -> EnrolmentGrant {
        let store = try await driver.read()
        guard let cluster = store.cluster, let tokens = cluster.joinTokens, let record = driver.session?.record,
            let (epoch, peers) = driver.machine.map({ ($0.epoch, $0.knownPeers) })
        else { throw SwarmError(.unavailable, SwarmText.preparing) }
        let role = try JoinTokenPair(worker: tokens.worker, manager: tokens.manager).role(of: asked.token)
        let request = try X509Request.received(ClusterCall.bytes(ofBase64: asked.request))
        let (host, advertised) = (HostAndPort.host(of: address), HostAndPort.host(of: asked.address))
        // The same for each attempt of one join, so that a lost answer leaves no second node in the list.
        let hash = SHA256()
        hash.update(request.publicKey.subjectPublicKeyInfo + asked.token.utf8)
        var generator = DigestWords(bytes: hash.finish()[...])
        let join = NodeJoin(
            nodeID: Identifier.random(using: &generator), role: role == .manager ? "manager" : "worker",
            availability: asked.availability.isEmpty ? "active" : asked.availability, description: asked.description,
            address: advertised.isEmpty ? host : advertised)
        let isPublic: Bool = [join.address, record.dataPathAddress].compactMap { IPv4Address($0) }.contains(
            where: DataPath.isPublic)
        guard asked.description.isOfNewestLevel || !isPublic || store.linkEncryption == .offered else {
            throw SwarmError(
                .failedPrecondition,
                "this swarm encrypts its overlays on public links, which this node's release cannot. Upgrade swarmd "
                    + "there, and join again")
        }
        guard await queue.waitForPlace(for: join.nodeID) else {
            throw SwarmError(.notLeader, "the manager is busy with other joins; try again")
        }
        var certificate = try await issuer.issue(request, to: join.nodeID, by: cluster, role: join.role)
        do throws(SwarmError) {
            try await driver.register(join, as: Principal(.tcp(address: address), role: .admin))
        } catch {
            // The leader is busy or was lost. The node tries again after this code.
            guard [.unavailable, .deadlineExceeded].contains(error.code) else { throw error }
            throw SwarmError(.notLeader, error.message, cause: error.cause)
        }
        // A root rotation waits only for registered nodes, so the root may have changed just before. Without a leader
        // to ask, the node is admitted all the same: it is already registered.
        if let changed = (try? await driver.read())?.cluster, changed.rootEpoch != cluster.rootEpoch {
            certificate = try await issuer.issue(request, to: join.nodeID, by: changed, role: join.role)
        }
        let own = NodeRecord.Peer(
            nodeID: record.nodeID, addresses: [record.advertiseAddress],
            gossipAddress: "\(HostAndPort.host(of: record.advertiseAddress)):\(context.configuration.gossipPort)",
            isManager: true)
        context.logger.info(
            "accepted a node's join request",
            metadata: ["node.id": "\(join.nodeID)", "node.role": "\(join.role)", "peer.address": "\(address)"])
        return EnrolmentGrant(
            nodeID: join.nodeID, clusterID: cluster.id, isManager: role == .manager, chain: certificate.chain,
            roots: certificate.roots, gossipKeys: cluster.gossipKeys ?? [],
            dataPathPort: UInt16(clamping: cluster.dataPathPort), epoch: epoch, rootEpoch: certificate.rootEpoch,
            peers: [own] + peers, seenAddress: host)
    }

    private struct DigestWords: RandomNumberGenerator {
        var bytes: ArraySlice<UInt8>

        mutating func next() -> UInt64 {
            defer { bytes = bytes.dropFirst(8) }
            return bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
        }
    }

    func challenge() -> [UInt8] {
        let (challenge, now) = (Reenrolment.freshChallenge(), context.clock.now())
        challenges = challenges.filter { now - $0.value < Self.challengeLifetime }
        if challenges.count >= Self.challengesMax, let oldest = challenges.min(by: { $0.value < $1.value }) {
            challenges[oldest.key] = nil
        }
        challenges[challenge] = now
        return challenge
    }

    private func verify(_ asked: ReenrolmentRequest) throws(SwarmError) -> (node: NodePrincipal, request: X509Request) {
        let challenge = try ClusterCall.bytes(ofBase64: asked.challenge)
        guard let made = challenges.removeValue(forKey: challenge), context.clock.now() - made < Self.challengeLifetime,
            let trust = driver.session?.identity.trust
        else {
            throw SwarmError(
                .unauthenticated, "re-enrolment refused: the challenge is unknown or has expired; try again")
        }
        let proof = Reenrolment(
            chain: try asked.chain.map(ClusterCall.bytes(ofBase64:)),
            request: try ClusterCall.bytes(ofBase64: asked.request),
            proof: try ClusterCall.bytes(ofBase64: asked.proof))
        return try proof.verify(challenge: challenge, trust: trust, at: context.clock.timestamp())
    }

    /// For a node whose managers were all replaced while it was off. Workers answer this too.
    func managers(_ asked: ReenrolmentRequest) throws(SwarmError) -> [String] {
        _ = try verify(asked)
        return ManagerClient(driver: driver).routes().flatMap(\.addresses)
    }

    /// For a machine that restores a backup of this swarm.
    func leaderReport(_ asked: ReenrolmentRequest) async throws(SwarmError) -> LeaderReport {
        _ = try verify(asked)
        return try await LeaderReport(driver)
    }

    func reenrol(_ asked: ReenrolmentRequest) async throws(SwarmError) -> RenewalGrant {
        let (principal, request) = try verify(asked)
        let store = try await driver.read()
        guard let cluster = store.cluster, let node = store.nodes[principal.nodeID] else {
            throw SwarmError(
                .permissionDenied,
                "node \(principal.nodeID) was removed from the swarm while it was offline; run \"swarm leave\" on it "
                    + "and join again")
        }
        return try await issuer.issue(request, to: node.id, by: cluster, role: node.spec.role)
    }
}
