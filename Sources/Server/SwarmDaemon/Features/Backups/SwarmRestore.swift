import ClusterSecurity
import Consensus
import LibCrypto
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Turns a backup into the credentials and the log of a new manager, which then starts like any restarted manager.
///
/// Preparing a restore checks everything and changes nothing. The manager gets a new node ID, because the former
/// managers may come back with theirs.
struct SwarmRestore: Sendable {
    /// The response of `POST /swarmd/restore`.
    struct Report: Encodable, Sendable {
        var nodeID: String
        var clusterID: String
        var createdAt: Timestamp
        /// Host names of the nodes that were managers and are workers now.
        var formerManagers: [String]
        var unlockKey: String?
        var warnings: [String] = []

        enum CodingKeys: String, CodingKey {
            case nodeID = "NodeID"
            case clusterID = "ClusterID"
            case createdAt = "CreatedAt"
            case formerManagers = "FormerManagers"
            case unlockKey = "UnlockKey"
            case warnings = "Warnings"
        }
    }

    let credentials: SwarmCredentials
    let snapshot: Snapshot
    let report: Report
    let store: ObjectStore
    /// Where the backup's nodes were, managers first.
    let addresses: [String]

    init(
        _ backup: BackupFile, _ request: SwarmInitialization, facts: NodeFacts, machine: MachineAddresses,
        at now: Timestamp, isForced: Bool
    ) throws(SwarmError) {
        let manifest = backup.manifest
        let store = try Self.store(of: backup)
        guard let cluster = store.cluster else { throw SwarmError(.invalidArgument, "the backup contains no swarm") }
        var generator = SecureRandom()
        var record = NodeRecord(
            nodeID: Identifier.random(using: &generator), dataPathPort: UInt16(clamping: cluster.dataPathPort),
            isFounder: true)
        try record.take(
            listen: request.listenAddress, advertise: request.advertiseAddress, dataPath: request.dataPathAddress,
            on: machine)
        let hasExternalCA = !cluster.externalAuthorities(of: try cluster.authority().root).isEmpty
        // An external CA may be down with the old managers. It replaces this certificate within the hour.
        let identity = try Self.identity(
            of: record.nodeID, in: cluster,
            validity: hasExternalCA ? CertificateAuthority.nodeValidityMin : cluster.spec.certificateValidity, at: now)
        let unlockKey = try cluster.unlockKey.map { text throws(SwarmError) in try UnlockKey(text) }
        let swarm = try RestoredSwarm(
            store, epoch: manifest.epoch, term: manifest.term, takenAt: manifest.createdAt,
            manager: try Self.node(record, identity, availability: request.availability, facts), at: now,
            isForced: isForced)
        self.store = swarm.store

        (record.epoch, record.rootEpoch) = (swarm.epoch, swarm.store.cluster?.rootEpoch)
        record.sealedGossipKeys = GossipKeys.sealed(cluster.gossipKeys ?? [], with: identity.storageRing(.secret))
        record.peers = manifest.peers.prefix(NodeRecord.peersMax).map {
            NodeRecord.Peer(
                nodeID: $0.nodeID, addresses: $0.addresses, gossipAddress: $0.gossipAddress, isManager: false,
                dataPathAddress: $0.dataPathAddress)
        }
        credentials = SwarmCredentials(record: record, identity: identity, unlockKey: unlockKey)
        snapshot = Snapshot(
            index: swarm.store.index, term: swarm.term, configuration: swarm.configuration,
            image: PackedObjectCodec().encode(swarm.store))

        let managers = store.nodes.sorted.filter { $0.spec.role == "manager" }
        addresses =
            managers.compactMap { $0.managerStatus?.addr } + manifest.peers.flatMap(\.addresses)
            + store.nodes.sorted.compactMap(\.status.addr)
        var report = Report(
            nodeID: record.nodeID, clusterID: cluster.id, createdAt: manifest.createdAt,
            formerManagers: managers.map { $0.description.hostname ?? $0.id }.sorted(), unlockKey: cluster.unlockKey)
        if manifest.mayLag {
            report.warnings.append("The backup was taken without a quorum and may lack the latest changes.")
        }
        if hasExternalCA {
            report.warnings.append(
                "This manager's certificate lasts one hour and is renewed through the swarm's external CA. If that CA "
                    + "is gone, change it with \"swarm update --external-ca\".")
        }
        self.report = report
    }

    private static func store(of backup: BackupFile) throws(SwarmError) -> ObjectStore {
        do throws(SwarmError) {
            let store = try PackedObjectCodec().decodeImage(backup.snapshot).store
            try store.checkReadable()
            return store
        } catch {
            throw SwarmError(
                .failedPrecondition,
                "cannot restore a backup of release \(backup.manifest.release)", cause: error.description)
        }
    }

    /// Surviving nodes trust this identity, because the swarm's own CA signs it.
    private static func identity(
        of nodeID: String, in cluster: Cluster, validity: Duration, at now: Timestamp
    ) throws(SwarmError) -> NodeIdentity {
        let key = P256PrivateKey.generate()
        let principal = NodePrincipal(nodeID: nodeID, role: .manager, clusterID: cluster.id)
        let chain = try cluster.authority().issue(
            try X509Request.forNode(key: key), to: principal, validity: validity, at: now)
        let trust = try TrustBundle(pem: Array(cluster.believedRoots.utf8), clusterID: cluster.id)
        return try NodeIdentity(key: key, chain: chain, trust: trust, storageKeys: [.generate()])
    }

    private static func node(
        _ record: NodeRecord, _ identity: NodeIdentity, availability: String, _ facts: NodeFacts
    ) throws(SwarmError) -> Node {
        guard ["", "active", "pause", "drain"].contains(availability) else {
            throw SwarmError(.invalidArgument, "invalid Availability: \"\(availability)\"")
        }
        var node = Node(id: record.nodeID)
        node.spec = NodeSpec(role: "manager", availability: availability.isEmpty ? "active" : availability)
        node.description = facts.description(identity.issuerInfo)
        node.status = NodeStatus(state: "ready", addr: HostAndPort.host(of: record.advertiseAddress))
        node.managerStatus = ManagerStatus(leader: true, reachability: "reachable", addr: record.advertiseAddress)
        return node
    }
}
