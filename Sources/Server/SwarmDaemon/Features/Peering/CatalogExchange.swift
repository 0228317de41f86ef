import ClusterSecurity
import Logging
import Peering
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The leader's part: it exchanges catalogs with each peer, and passes changes on to the nodes.
@NodeLoop
final class CatalogExchange {
    /// Any manager asks the leader for the health of the links, by the ID of the peer's record.
    static let healthCall = NodeCall<AnyManager, Bool, [ObjectID: LinkHealth]>("nodes.peering.health")

    private let context: NodeContext
    private let store: PeerStore
    private let keeper: PeerDirectoryKeeper
    private let dialer: PeerDialer
    private var health: [ObjectID: LinkHealth] = [:]
    /// Nil while this node does not lead.
    private var announced: PeerDirectory?
    private var unconfirmed: Set<ObjectID> = []
    private var isNotifying: Bool = false
    private var isSavingSignature: Bool = false

    init(_ context: NodeContext, _ store: PeerStore, _ keeper: PeerDirectoryKeeper, _ dialer: PeerDialer) {
        (self.context, self.store, self.keeper, self.dialer) = (context, store, keeper, dialer)
    }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.healthCall) { _, _ throws(SwarmError) in await self.health }
    }

    /// Something that a catalog holds may have changed.
    func noteChange() { for id in health.keys { health[id]?.noteChange() } }

    func check() {
        guard let machine = store.driver.machine, machine.isLeader else {
            (health, announced, unconfirmed) = ([:], nil, [])
            return
        }
        let directory: PeerDirectory = keeper.directory
        health = health.filter { directory[id: $0.key] != nil }
        for peer in directory.peers where health[peer.id, default: LinkHealth()].begin(at: context.clock.now()) {
            Task { await exchange(with: peer) }
        }
        saveCrossSignature(in: machine.store)
        announce(directory.forWorkers, in: machine.store)
    }

    private func exchange(with peer: PeerDirectory.Peer) async {
        var failure: String?
        do throws(SwarmError) {
            let credentials: PeerCredentials = try keeper.credentials()
            guard let trust = credentials.peers[peer.id] else {
                throw SwarmError(.failedPrecondition, "the stored roots of the peer cannot be read; link it again")
            }
            try await exchange(with: peer, trust, credentials)
        } catch { failure = error.description }
        // After a failure, the next exchange tries again.
        try? await store.record(isDown: failure != nil, of: peer)
        guard let before = health[peer.id] else { return }
        health[peer.id]?.finish(error: failure, at: context.clock.now(), time: context.clock.timestamp())
        if let failure, before.error == nil {
            context.logger.warning(
                "the link to a peer is down", metadata: ["peer.name": "\(peer.name)", "error": "\(failure)"])
        } else if failure == nil, before.error != nil || before.lastContact == nil {
            context.logger.info("the link to a peer is up", metadata: ["peer.name": "\(peer.name)"])
        }
    }

    private nonisolated func exchange(
        with peer: PeerDirectory.Peer, _ trust: TrustBundle, _ credentials: PeerCredentials
    ) async throws(SwarmError) {
        let current: ObjectStore = try await store.driver.read()
        guard let record = try current.resources[peer.id]?.spec.payload(as: PeerRecord.self) else { return }
        let own: PeerCatalog = await store.catalog(for: peer.name, gateways: record.ownGateways, in: current)
        let answer: PeerCatalog? = try await dialer.ask(
            .exchange(catalog: own), gateways: peer.link.gateways, of: trust, tls: credentials.tls)
        guard let answer else { throw SwarmError(.invalidArgument, "the other swarm sent no catalog") }
        try await store.follow(answer, of: peer.id)
    }

    /// The swarm itself keeps the cross-signed root only until the rotation has finished.
    private func saveCrossSignature(in current: ObjectStore) {
        guard !isSavingSignature, !keeper.directory.peers.isEmpty || keeper.invitesUntil != nil,
            let certificate = current.cluster?.rootRotation?.crossSigned, !certificate.isEmpty,
            certificate != keeper.directory.crossSigned
        else { return }
        isSavingSignature = true
        Task {
            // After a failure, the next check tries again.
            try? await store.write(
                PeerCrossSignature(certificate: certificate), named: PeerCrossSignature.name, in: current)
            isSavingSignature = false
        }
    }

    private func announce(_ directory: PeerDirectory, in current: ObjectStore) {
        guard !isNotifying else { return }
        if directory != announced ?? PeerDirectory() { unconfirmed = Set(current.nodes.sorted.map(\.id)) }
        announced = directory
        // A node that is down asks by itself when it returns.
        unconfirmed = unconfirmed.filter { (current.nodes[$0]?.status.state ?? "down") != "down" }
        guard !unconfirmed.isEmpty else { return }
        isNotifying = true
        Task {
            unconfirmed = Set(await keeper.notify(unconfirmed.sorted(), of: current))
            isNotifying = false
            if keeper.directory.forWorkers != announced { check() }
        }
    }
}
