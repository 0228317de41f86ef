import ClusterSecurity
import LibCrypto
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Prepares `swarm init`: a new swarm, or a new cluster from what a surviving manager knows.
@NodeLoop
struct SwarmFounder {
    private let context: NodeContext
    private let request: SwarmInitialization

    init(_ context: NodeContext, _ request: SwarmInitialization) { (self.context, self.request) = (context, request) }

    func newSwarm() async throws(SwarmError) -> ClusterLifecycle.Plan {
        let advertise: String =
            request.advertiseAddress.isEmpty ? context.facts.defaultAddress : request.advertiseAddress
        var dataPath: String = request.dataPathAddress
        // Nodes that cannot reach the private link use the advertised address, through WireGuard.
        if request.advertiseAddress.isEmpty, dataPath.isEmpty {
            dataPath = await JoinPath(context).privateAddresses(insteadOf: advertise).first?.description ?? ""
        }
        var generator = SecureRandom()
        let (nodeID, clusterID) = (Identifier.random(using: &generator), Identifier.random(using: &generator))
        let time = context.clock.timestamp()
        let authority = try RootWish(request.spec.caConfig ?? CAConfig()).firstAuthority(at: time)
        let tokens = JoinTokenPair(root: authority.root, using: &generator)
        let gossipKey = SealingKey.generate()
        let identity = try NodeIdentity(
            manager: nodeID, of: clusterID, issuedBy: authority, validity: request.spec.certificateValidity, at: time)
        let port = request.dataPathPort == 0 ? 4789 : UInt16(clamping: request.dataPathPort)
        var record = NodeRecord(nodeID: nodeID, dataPathPort: port, isFounder: true)
        try record.take(
            listen: request.listenAddress, advertise: advertise, dataPath: dataPath, on: context.ports.peers.addresses()
        )
        record.sealedGossipKeys = GossipKeys.sealed([GossipKeys.text(gossipKey)], with: identity.storageRing(.secret))
        record.incarnation = UInt64(max(0, time.seconds))
        let objects = try ClusterObjects.first(
            request, record, clusterID: clusterID, authority: authority, tokens: tokens, gossipKey: gossipKey,
            context.facts, using: &generator)
        var credentials = SwarmCredentials(record: record, identity: identity)
        for case .create(.cluster(let cluster)) in objects {
            if let key = cluster.unlockKey { credentials.unlockKey = try UnlockKey(key) }
        }
        return ClusterLifecycle.Plan(credentials: credentials, opening: .new, firstObjects: objects)
    }

    /// For `--force-new-cluster`.
    func continuing(_ session: SwarmSession, hasStore: Bool) throws(SwarmError) -> ClusterLifecycle.Plan {
        if let damage = session.damage { throw damage }
        guard hasStore else {
            throw SwarmError(
                .failedPrecondition,
                "This node is a worker and holds no swarm state: run --force-new-cluster on a surviving manager")
        }
        var credentials = session.credentials
        try credentials.record.take(
            listen: request.listenAddress, advertise: request.advertiseAddress, dataPath: request.dataPathAddress,
            on: context.ports.peers.addresses())
        credentials.record.epoch += 1
        credentials.record.raiseIncarnation(at: context.clock.timestamp())
        return ClusterLifecycle.Plan(credentials: credentials, opening: .rewritten)
    }
}
