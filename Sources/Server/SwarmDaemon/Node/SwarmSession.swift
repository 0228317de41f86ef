import ClusterSecurity
import Membership
import Persistence
import SwarmCore
import SwarmNode
import Transport

/// What makes this node a member of its swarm. It is all that a session needs besides the log.
struct SwarmCredentials: Sendable {
    var record: NodeRecord
    var identity: NodeIdentity
    /// What the identity is encrypted with on disk.
    var unlockKey: UnlockKey?
}

/// The open files and connections of this node's membership in a swarm.
@NodeLoop
final class SwarmSession {
    /// A manager that answers a call at all does so in this time.
    nonisolated static let callTimeout: Duration = .seconds(5)

    private(set) var record: NodeRecord
    private(set) var identity: NodeIdentity
    private(set) var unlockKey: UnlockKey?
    /// Nil while the log is damaged.
    let log: (any OpenLog)?
    /// Why this manager takes no part in consensus, and what to do about it.
    let damage: SwarmError?
    let agentState: AgentStateStore
    let links: any PeerLinks
    var managerBackoff: ManagerBackoff = ManagerBackoff()
    var takeover = RestoreTakeover()
    let openedAt: Instant
    private let context: NodeContext
    private let files: CredentialFiles
    /// False while `swarm init` runs. A record on disk would make a restart resume a swarm without keys or objects.
    private var isSaved: Bool

    init(
        _ credentials: SwarmCredentials, log: (any OpenLog)?, damage: SwarmError?, agentState: AgentStateStore,
        links: any PeerLinks, context: NodeContext
    ) {
        (record, identity, unlockKey) = (credentials.record, credentials.identity, credentials.unlockKey)
        (self.log, self.damage, self.agentState, self.links, self.context) = (log, damage, agentState, links, context)
        (files, isSaved) = (CredentialFiles(context), context.paths.hasRecord)
        openedAt = context.clock.now()
    }

    var credentials: SwarmCredentials { SwarmCredentials(record: record, identity: identity, unlockKey: unlockKey) }
    var hasManagerCertificate: Bool { identity.principal.role == .manager }

    /// Changes the record, and writes it on another thread: members change just when one has died, and the loop must
    /// keep answering the others then.
    func updateRecord(waitsForDisk: Bool = false, _ change: (inout NodeRecord) -> Void) {
        change(&record)
        if isSaved { files.updateRecord(record, of: identity, waitsForDisk: waitsForDisk) }
    }

    /// Saves a new swarm's credentials, with all changes since the session opened.
    func save() throws(SwarmError) {
        try files.save(credentials)
        isSaved = true
    }

    /// Saves the identity before any peer sees it, although that blocks the loop.
    func replaceIdentity(_ identity: NodeIdentity) throws(SwarmError) {
        // In the same write as its certificate, so that no crash leaves a locked worker.
        let key: UnlockKey? = identity.principal.role == .manager ? unlockKey : nil
        try files.saveKeys(identity, unlockKey: key)
        (self.identity, unlockKey) = (identity, key)
        links.replaceIdentity(identity)
    }

    /// Saves the identity encrypted with `key`, or unencrypted.
    func lock(with key: UnlockKey?) throws(SwarmError) {
        try files.saveKeys(identity, unlockKey: key)
        unlockKey = key
    }

    /// Adds default ports, and the addresses that the record remembers.
    func complete(_ route: PeerRoute) -> PeerRoute {
        var known: [String] = []
        let remembered = record.peers.first { $0.nodeID == route.nodeID }?.addresses ?? []
        for address in (route.addresses + remembered).map(HostAndPort.withPort) where !known.contains(address) {
            known.append(address)
        }
        return PeerRoute(nodeID: route.nodeID, addresses: known)
    }

    func close() async {
        // The record is about to be replaced or removed. No older version may be written after that.
        await context.files.finish()
        await links.shutdown()
        await log?.shutdown()
        await agentState.shutdown()
    }
}

extension NodeMachine {
    /// The other nodes that this one knows now, the most reliable first.
    var knownPeers: [NodeRecord.Peer] {
        likelyPeers.map { member in
            NodeRecord.Peer(
                nodeID: member.id, addresses: member.contact.metadata.addresses,
                gossipAddress: member.contact.address.description, isManager: member.contact.metadata.role == .manager,
                dataPathAddress: member.contact.metadata.dataPathAddress)
        }
    }
}
