import CLinux
import ClusterSecurity
import DNSServer
import Dispatching
import Logging
import Membership
import NIOCore
import Persistence
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Transport

/// What travels between nodes.
extension NodeDriver {
    /// From any thread, at once when it is this actor's.
    ///
    /// Nothing waits in a queue here: what a connection brings is taken before more is read from it.
    nonisolated func hear(_ event: NodeEvent, of generation: Int) {
        enter { $0.take(event, of: generation) }
    }

    private func take(_ event: NodeEvent, of generation: Int) {
        guard generation == self.generation else { return }
        // It may have voted and acknowledged what it no longer knows: to answer could undo what was agreed.
        if case .peer(.raft, _) = event, damage != nil { return }
        // The leader's log begins to arrive: this node is to be a manager, and needs a manager's certificate to
        // answer.
        if case .peer(.raft, _) = event, swarm?.identity.principal.role == .worker { wantCertificate() }
        stepSoon(event)
    }

    func transmit(_ message: PeerMessage, to route: PeerRoute) {
        guard let swarm else { return }
        // The others would refuse it, and hold it against this node.
        if message.needsManager, swarm.identity.principal.role != .manager { return }
        swarm.peers.send(message, to: complete(route))
    }

    /// With the ports that are meant, and what is remembered when nothing newer is known.
    func complete(_ route: PeerRoute) -> PeerRoute {
        var known: [String] = []
        let remembered = swarm?.record.peers.first { $0.nodeID == route.nodeID }?.addresses ?? []
        for address in (route.addresses + remembered).map(HostAndPort.withPort) where !known.contains(address)
        {
            known.append(address)
        }
        return PeerRoute(nodeID: route.nodeID, addresses: known)
    }

    func gossip(_ effect: MembershipEffect) {
        switch effect {
        case .identityContested(let address):
            logger.warning(
                "another node speaks as this one, or did before a restart",
                metadata: ["peer.address": "\(address)"])
        case .memberAlive(let member):
            let contact = member.contact
            let addresses = contact.metadata.addresses + [contact.address.host]
            swarm?.peers.returned(complete(PeerRoute(nodeID: member.id, addresses: addresses)))
        case .locate(let address):
            if let host = IPv4Address(address.host) { clinux_ask_neighbour(host.value.bigEndian) }
        default: swarm?.gossip.perform(effect)
        }
    }

    func eraseLog(_ epoch: UInt64) {
        logger.warning(
            "the swarm was made anew elsewhere; this node forgets its log", metadata: ["epoch": "\(epoch)"])
        let (log, generation) = (swarm?.log, self.generation)
        swarm?.record.isFounder = false
        swarm?.record.isForced = false
        // On the disk first: with an empty log a founder would begin another swarm.
        if let write = recordWriter() { files.saveNow(paths.record, write) }
        log?.erase()
        Task {
            // Not before: the other log would be taken for this epoch's after a crash. Of the old epoch, this node is
            // told again.
            await log?.waitForErasure()
            guard generation == self.generation else { return }
            self.swarm?.record.epoch = epoch
            self.saveRecord()
        }
    }

    /// Soon, and not here: members change just when one has died, and the others must hear from this one then.
    func saveRecord() { if let write = recordWriter() { files.save(paths.record, write) } }

    private func recordWriter() -> (@Sendable () -> Void)? {
        guard let swarm else { return nil }
        let (record, ring) = (swarm.record, swarm.identity.storageRing(.secret))
        let (path, logger) = (paths.record, self.logger)
        return {
            do throws(SwarmError) { try record.save(to: path, with: ring) } catch {
                logger.error("what this node knows of its swarm cannot be kept", metadata: ["error": "\(error)"])
            }
        }
    }

    /// `trouble`: why nothing can be written; nil when all that waited is.
    func noteFullDisk(_ trouble: SwarmError?, of generation: Int) {
        guard generation == self.generation else { return }
        diskTrouble = trouble
        if let trouble {
            logger.error(
                "the log cannot be written: this manager accepts no changes until it can; containers go on",
                metadata: ["error": "\(trouble)"])
            // What is under way is written when there is room: nobody is to wait until then.
            let refusal = SwarmError(
                .resourceExhausted,
                "this manager cannot write its log: free space on its disk; the change may still be made then, so look "
                    + "before you try again", cause: trouble.message)
            let waiting = waiters
            waiters = [:]
            for waiter in waiting.values { waiter.resume(returning: .failure(refusal)) }
            if let machine, machine.isLeader, machine.voters.count > 1 { step(.standDown) }
        } else {
            logger.info("the log is written again: this manager accepts changes")
        }
    }

    /// The log is whole without it, but grows until it takes no more writes.
    func snapshotFailed(_ error: SwarmError, of generation: Int) {
        guard generation == self.generation else { return }
        giveUp(error)
    }

    // MARK: What changes slowly

    func keepHouse() {
        guard let machine, swarm != nil else {
            if interrupted?.retry.isDue(at: SystemClock.now()) == true { takeUpAnew() }
            return
        }
        rememberPeers(machine)
        if swarm?.record.isForced == true, machine.isLeader,
            machine.store.nodes.sorted.allSatisfy({ $0.id == machine.nodeID || $0.spec.role == "worker" })
        {
            swarm?.record.isForced = false
            saveRecord()
        }
        keepCertificate()
        followRoots(machine)
        keepUnlockKey()
        noteRefusedStatuses(machine)
        noteRemovedNodes(machine)
        noteInventedMembers(machine)
        noteUnreadableQueries()
        announceSelf(machine)
        followGossipKeys(machine)
        mendLog(machine)
        watchAddresses()
    }

    /// Once for each look, however many there were: a container can send as many as it likes.
    private func noteUnreadableQueries() {
        let (unreadable, refused) = (names.counters.malformed, names.counters.refused)
        if unreadable > loggedUnreadableQueries {
            logger.warning(
                "containers sent DNS packets that cannot be read",
                metadata: ["packets": "\(unreadable - loggedUnreadableQueries)"])
        }
        if refused > loggedRefusedQueries {
            logger.warning(
                "names outside the swarm were not looked up: too many lookups were under way; are the resolvers up?",
                metadata: ["queries": "\(refused - loggedRefusedQueries)"])
        }
        (loggedUnreadableQueries, loggedRefusedQueries) = (unreadable, refused)
    }

    /// Once for each look at what changes slowly, however many there were.
    private func noteRefusedStatuses(_ machine: NodeMachine) {
        let refused = machine.refusedStatuses
        for (node, count) in refused.sorted(by: { $0.key < $1.key })
        where count > loggedRefusals[node, default: 0] {
            logger.warning(
                "a node reported on tasks of other nodes, which was refused",
                metadata: ["peer.id": "\(node)", "statuses": "\(count - loggedRefusals[node, default: 0])"])
        }
        loggedRefusals = refused
    }

    private func noteRemovedNodes(_ machine: NodeMachine) {
        for (node, count) in machine.unheard.sorted(by: { $0.key < $1.key })
        where count > loggedUnheard[node, default: 0] {
            logger.warning(
                "a node that was removed spoke as a manager, which was refused",
                metadata: ["peer.id": "\(node)", "messages": "\(count - loggedUnheard[node, default: 0])"])
        }
        loggedUnheard = machine.unheard
    }

    private func noteInventedMembers(_ machine: NodeMachine) {
        let invented = machine.inventedMembers
        let fresh = invented.filter { !loggedInventions.contains($0.id) }
        if let first = fresh.first {
            logger.warning(
                "gossip tells of nodes that were never let in; nobody takes their packets",
                metadata: [
                    "nodes": "\(fresh.count)", "node.id": "\(first.id)", "peer.address": "\(first.contact.address)",
                ])
        }
        loggedInventions = Set(invented.map(\.id))
    }

    /// The peers that this node knows now, itself left out, the surest first.
    func knownPeers(_ machine: NodeMachine) -> [NodeRecord.Peer] {
        machine.likelyPeers.map { member in
            NodeRecord.Peer(
                nodeID: member.id, addresses: member.contact.metadata.addresses,
                gossipAddress: member.contact.address.description,
                isManager: member.contact.metadata.role == .manager,
                dataPathAddress: member.contact.metadata.dataPathAddress)
        }
    }

    private func rememberPeers(_ machine: NodeMachine) {
        let known = Array(knownPeers(machine).prefix(NodeRecord.peersMax))
        // Alone in the dark, the last that were known are all there is.
        guard let record = swarm?.record, !known.isEmpty, known != record.peers else { return }
        swarm?.record.peers = known
        saveRecord()
    }
}

extension PeerMessage {
    /// Whether only managers may say this.
    var needsManager: Bool {
        switch self {
        case .raft, .toAgent, .relayToLeader, .relayToAgent, .request, .answer, .refused: true
        case .toManager, .ask: false
        case .withFields(let message, _): message.needsManager
        }
    }
}
