import ClusterSecurity
import LibCrypto
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Transport

/// The roots that a node should trust. The leader sends them, and every issued certificate comes with them.
struct WantedRoots: Codable, Sendable, Equatable {
    /// Counts changes, so that a delayed message cannot undo a newer one.
    var epoch: UInt64
    /// PEM. The first one should have issued the node's certificate.
    var roots: String

    init(_ cluster: Cluster) { (epoch, roots) = (cluster.rootEpoch ?? 0, cluster.believedRoots) }
}

/// A manager's part in replacing the swarm's root: performs what `RootRotationKeeper` decides.
@NodeLoop
final class RootRotator {
    private let context: NodeContext
    private let driver: NodeDriver
    private let certificates: Certificates
    private var keeper = RootRotationKeeper()
    private var formerManagers = FormerManagers()

    init(_ context: NodeContext, _ driver: NodeDriver, _ certificates: Certificates) {
        (self.context, self.driver, self.certificates) = (context, driver, certificates)
    }

    func reset() { (keeper, formerManagers) = (RootRotationKeeper(), FormerManagers()) }

    func check() {
        guard let machine = driver.machine, machine.isManager, let cluster = machine.store.cluster else { return }
        do throws(SwarmError) { try certificates.follow(WantedRoots(cluster)) } catch {
            context.logger.error("failed to update the trusted root CAs", metadata: ["error": "\(error)"])
        }
        guard machine.isLeader else { return reset() }
        if replaceLostKeys(in: machine.store) { return }
        write(formerManagers.step(machine.store, at: context.clock.now()))
        if let awaiting = machine.store.clusterAwaitingAbsentNodes { write([.update(.cluster(awaiting))]) }
        let step = keeper.step(machine.store, self: machine.nodeID, at: context.clock.now())
        if step.isComplete { finish(cluster) }
        if !step.told.isEmpty { notify(step.told, among: machine.knownPeers) }
    }

    /// Returns whether that was due.
    private func replaceLostKeys(in store: ObjectStore) -> Bool {
        do throws(SwarmError) {
            let actions = try KeyReplacement.actions(in: store, at: context.clock.timestamp())
            guard !actions.isEmpty else { return false }
            context.logger.notice("replacing the join tokens and the keys that a removed manager had")
            write(actions)
        } catch {
            context.logger.error("failed to replace the keys of a removed manager", metadata: ["error": "\(error)"])
        }
        return true
    }

    /// The store refuses a write whose object has changed meanwhile. The next check then decides again.
    private func write(_ actions: [StoreAction]) {
        guard !actions.isEmpty else { return }
        Task { _ = try? await driver.write { .bootstrap(ticket: $0, actions) } }
    }

    private func finish(_ cluster: Cluster) {
        guard let root = cluster.rootRotation?.certificate, var tokens = try? JoinTokens(generatedFor: root) else {
            return
        }
        // Tokens that name the new root were made for it.
        if let current = cluster.joinTokens,
            (try? JoinToken(current.worker).digest) == (try? JoinToken(tokens.worker).digest)
        {
            tokens = current
        }
        let rotated = cluster.rotated(joinTokens: tokens)
        Task {
            // Refused if the swarm object has changed meanwhile. The next check then decides again.
            let response = try? await driver.write { .bootstrap(ticket: $0, [.update(.cluster(rotated))]) }
            if response != nil { context.logger.info("root CA rotation completed; removing the old root CA") }
        }
    }

    /// A node that does not answer is notified again by a later check.
    private func notify(_ nodes: [ObjectID], among peers: [NodeRecord.Peer]) {
        guard let session = driver.session else { return }
        let routes = nodes.map { id in
            session.complete(PeerRoute(nodeID: id, addresses: peers.first { $0.nodeID == id }?.addresses ?? []))
        }
        Task {
            // Reads first: a leader that was replaced without noticing must not send outdated roots.
            guard let cluster = try? await driver.read().cluster, session === driver.session else { return }
            let roots = WantedRoots(cluster)
            for route in routes {
                Task {
                    try? await DirectClient(driver: driver).call(
                        ClusterCall.followRoots, roots, to: route, needsManager: false,
                        timeout: SwarmSession.callTimeout)
                }
            }
        }
    }
}

extension RootWish {
    init(_ asked: CAConfig) {
        self.init(certificate: Array((asked.signingCACert ?? "").utf8), key: Array((asked.signingCAKey ?? "").utf8))
    }
}

extension RootChange {
    init(_ cluster: Cluster, _ asked: CAConfig, at now: Timestamp) throws(SwarmError) {
        let present = try cluster.currentAuthority()
        let successor = try cluster.rootRotation.flatMap { rotation throws(SwarmError) in
            try CertificateText.parse(rotation.certificate).first
        }
        let verdict: RootWish.Verdict
        do throws(SwarmError) {
            verdict = try RootWish(asked).judge(present: present, successor: successor, at: now)
        } catch {
            guard error.code == .invalidArgument else { throw error }
            throw SwarmError(.invalidArgument, "rpc error: code = InvalidArgument desc = \(error.message)")
        }
        switch verdict {
        case .goOn: self.init(rotation: cluster.rootRotation, tlsInfo: cluster.tlsInfo)
        case .stay: self.init(rotation: nil, tlsInfo: TLSInfo(present.root))
        case .begin(let authority):
            var shown = TLSInfo(authority.root)
            shown.trustRoot = TLSInfo(present.root).trustRoot
            func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
            let rotation = RootRotation(
                certificate: text(authority.root.pem), crossSigned: text(authority.crossSigned?.pem ?? []),
                key: text(authority.keyPEM))
            self.init(rotation: rotation, tlsInfo: shown)
        }
    }
}
