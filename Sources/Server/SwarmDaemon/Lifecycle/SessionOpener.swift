import Allocation
import ClusterSecurity
import Consensus
import Dispatching
import Logging
import Membership
import Overlay
import Persistence
import Ports
import SwarmCore
import SwarmNode

/// Opens a session: reads the log, listens for peers, and starts the node machine.
@NodeLoop
struct SessionOpener {
    enum Mode {
        /// The node has just entered the swarm, and has no log yet.
        case new
        /// The credentials come from an earlier session. A missing log is a lost one.
        case stored
        /// The log and the record were just written for this session.
        case rewritten
    }

    let clones: CloneGuard
    private let calls: ClusterCallServer
    private let context: NodeContext
    private let driver: NodeDriver
    private let standalone: StandaloneDriver
    private let tasks: TaskRunner

    init(
        _ context: NodeContext, _ driver: NodeDriver, _ standalone: StandaloneDriver, _ tasks: TaskRunner,
        calls: ClusterCallServer
    ) {
        (self.context, self.driver, self.standalone, self.tasks) = (context, driver, standalone, tasks)
        (self.calls, clones) = (calls, CloneGuard(context, driver))
    }

    func open(_ credentials: SwarmCredentials, _ mode: Mode) async throws(SwarmError) {
        var credentials = credentials
        let (identity, logger) = (credentials.identity, context.logger)
        let ring = identity.storageRing(.secret)
        if mode == .new { try StateDirectory.make(context.paths.directory) }
        let former: String? =
            mode == .stored ? (try? NodeRecord.load(from: context.paths.record))?.advertiseAddress : nil
        if mode == .stored { try refresh(&credentials.record, identity) }
        try await clones.admit(credentials, former: former)
        let gossipKeys = try GossipKeys.ring(
            GossipKeys.opened(credentials.record.sealedGossipKeys, with: ring, of: context.paths.record))
        let generation = driver.nextGeneration()
        let listener = PeerListener(
            host: HostAndPort.host(of: credentials.record.listenAddress),
            port: try HostAndPort.port(of: credentials.record.listenAddress),
            gossipPort: context.configuration.gossipPort, identity: identity, gossipKeys: gossipKeys,
            receive: { [driver] in driver.receive($0, of: generation) },
            openCalls: calls.names { $0.caller == Anyone.self }, slowCalls: calls.names(where: \.isSlow),
            answer: { [calls] in await calls.answer($0, from: CallOrigin(principal: $1, address: $2)) },
            serveBulk: { [driver] connection throws(SwarmError) in try await driver.serveBulk(connection) })
        let log = try await openLog(&credentials.record, identity, isNew: mode == .new, of: generation)
        let agentState = AgentStateStore(path: context.paths.agent, ring: ring) { error in
            logger.warning("failed to save or load this node's task assignments", metadata: ["error": "\(error)"])
        }
        let assignment = await agentState.load()
        let links: any PeerLinks
        do throws(SwarmError) { links = try await context.ports.peers.listen(listener) } catch {
            // The next attempt must not find them open.
            await log.log?.shutdown()
            await agentState.shutdown()
            throw error
        }
        let record = credentials.record
        driver.attach(
            SwarmSession(
                credentials, log: log.log, damage: log.damage, agentState: agentState, links: links, context: context),
            makeMachine(record, hasLog: log.damage == nil))
        driver.step(.recovered(log.state))
        if let assignment { driver.step(.restored(assignment)) }
        driver.step(.agent(standalone.configurations))
        driver.step(.agent(.standaloneWriters(standalone.writers)))
        driver.step(.gossip(.join(seeds: record.peers.compactMap { PeerAddress($0.gossipAddress) })))
        // Last, because it may have to wait, and the other nodes should hear from this one meanwhile.
        await tasks.awaitRunningOperations()
        driver.step(.agent(.found(try await context.runtime.containers())))
    }

    /// Brings a stored record up to date with the machine.
    private func refresh(_ record: inout NodeRecord, _ identity: NodeIdentity) throws(SwarmError) {
        try record.openPeers(with: identity.storageRing(.secret), of: context.paths.record)
        followAddresses(&record)
        record.raiseIncarnation(at: context.clock.timestamp())
        // On a full disk, the clock alone makes this incarnation greater than the last.
        CredentialFiles(context).updateRecord(record, of: identity, waitsForDisk: true)
    }

    /// A node's identity is its key, so it can continue at other addresses.
    private func followAddresses(_ record: inout NodeRecord) {
        let (former, machine) = (record, context.ports.peers.addresses())
        record.follow(machine)
        for (option, old, new, asked) in [
            ("--listen-addr", former.listenAddress, record.listenAddress, record.askedListen),
            ("--advertise-addr", former.advertiseAddress, record.advertiseAddress, record.askedAdvertise),
            ("--data-path-addr", former.dataPathAddress, record.dataPathAddress, record.askedDataPath),
        ] {
            let host = HostAndPort.host(of: new)
            let isMissing = asked?.interface != nil && !machine.has(host)
            guard let asked, old != new || isMissing else { continue }
            let successor = isMissing ? "its interface has no other address" : "another is used until it returns"
            let message =
                host == asked.host && !isMissing
                ? "this node's address is back on the host and is in use again"
                : "one of this node's addresses is no longer on the host: \(successor). To change it permanently, "
                    + "leave the swarm and join again"
            context.logger.warning(
                "\(message)",
                metadata: [
                    "option": "\(option)", "address.asked": "\(asked.host)", "address.old": "\(old)",
                    "address.new": "\(new)",
                ])
        }
    }

    // MARK: The log

    private struct OpenedLog {
        var log: (any OpenLog)?
        var state = RecoveredState()
        var damage: SwarmError?
    }

    /// A worker replaces a damaged log, which holds nothing that counts. A manager may have forgotten its votes, so it
    /// stays out of consensus and runs as a worker does.
    private func openLog(
        _ record: inout NodeRecord, _ identity: NodeIdentity, isNew: Bool, of generation: Int
    ) async throws(SwarmError) -> OpenedLog {
        let (storage, path) = (context.ports.storage, context.paths.log)
        // A node that was killed during `swarm init` has left a log that no key opens.
        if isNew { storage.remove(path) }
        do throws(SwarmError) {
            guard isNew || storage.exists(path) else { throw SwarmError(.internal, "\(path): the log is missing") }
            return try await readLog(identity, of: generation)
        } catch {
            guard !error.diskTrouble.mayPass else { throw error }
            guard identity.principal.role == .worker else {
                context.logger.error(
                    "this manager's Raft log is damaged, so it cannot vote or lead; containers keep running",
                    metadata: ["error": "\(error)"])
                return OpenedLog(
                    damage: SwarmError(.unavailable, "\(error.message). \(SwarmText.damaged)", cause: error.cause))
            }
            context.logger.warning(
                "this worker's Raft log was damaged and has been recreated; nothing is lost",
                metadata: ["error": "\(error)"])
            // Saved first: a founder with an empty log would start another swarm.
            (record.isFounder, record.isForced) = (false, false)
            try CredentialFiles(context).saveRecord(record, of: identity)
            storage.remove(path)
            return try await readLog(identity, of: generation)
        }
    }

    private func readLog(_ identity: NodeIdentity, of generation: Int) async throws(SwarmError) -> OpenedLog {
        let log = try context.ports.storage.open(context.paths.log, for: identity) { [driver] in
            driver.receive($0, of: generation)
        }
        do throws(SwarmError) { return OpenedLog(log: log, state: try await log.recover()) } catch {
            // The file may be removed next.
            await log.shutdown()
            throw error
        }
    }

    // MARK: The machine

    private func makeMachine(_ record: NodeRecord, hasLog: Bool) -> NodeMachine {
        let configuration = context.configuration
        var agentFacts = AgentFacts(
            hostname: context.facts.hostname, namespaceDirectory: configuration.runDirectory + "/network/netns",
            dataPathAddress: IPv4Address(record.dataPathAddress), dataPathPort: record.dataPathPort)
        agentFacts.localSubnet = standalone.machine.bridge.subnet
        agentFacts.daemonPorts = OwnHostPorts(configuration, record).all.numbers
        agentFacts.formerDataPaths = record.peerDataPaths
        agentFacts.servingExternalEndpoints = Set(record.servingEndpoints ?? [])
        var setup = ClusterSetup()
        // Without its log a founder would start another swarm.
        setup.isFounder = record.isFounder && hasLog
        (setup.epoch, setup.isForced) = (record.epoch, record.isForced)
        setup.raft.pace(electionTimeout: configuration.gossipProfile.electionTimeout)
        setup.managers = record.peers.filter(\.isManager).map(\.nodeID)
        let metadata = MemberMetadata(
            role: .worker, addresses: [record.advertiseAddress], dataPathAddress: record.dataPathAddress,
            version: context.facts.version)
        let address = PeerAddress(host: HostAndPort.host(of: record.advertiseAddress), port: configuration.gossipPort)
        setup.gossip = ClusterSetup.Gossip(
            contact: Contact(address: address, metadata: metadata), incarnation: record.incarnation,
            configuration: configuration.gossipProfile.membership)
        var generator = SystemRandomNumberGenerator()
        return NodeMachine(
            nodeID: record.nodeID, agentFacts: agentFacts,
            allocationFacts: AllocationFacts(
                hostRoutes: context.ports.network.hostRoutes(), daemonPorts: agentFacts.daemonPorts),
            codec: PackedObjectCodec(), seed: generator.next(), setup: setup)
    }
}

extension NodeRecord {
    /// Makes gossip about this session outrank gossip about earlier ones.
    mutating func raiseIncarnation(at time: Timestamp) {
        incarnation = max(incarnation + 1, UInt64(max(0, time.seconds)))
    }
}

extension PeerAddress {
    init?(_ text: String) {
        let parts = text.split(separator: ":")
        guard parts.count == 2, let port = UInt16(parts[1]) else { return nil }
        self.init(host: String(parts[0]), port: port)
    }
}

extension GossipProfile {
    var membership: MembershipConfiguration {
        switch self {
        case .lan: .lan
        case .wan: .wan
        case .local: .local
        }
    }

    /// How long a leader may be silent before an election starts, plus a random part of up to half of it.
    var electionTimeout: Duration {
        switch self {
        case .lan, .local: .milliseconds(700)
        // Long enough for TCP to retransmit after a burst of loss.
        case .wan: .milliseconds(2100)
        }
    }
}
