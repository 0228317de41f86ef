import Allocation
import ClusterSecurity
import Consensus
import ContainerdRuntime
import DNSServer
import Dispatching
import LibCrypto
import LinuxNetwork
import Logging
import Membership
import Overlay
import Persistence
import Ports
import Store
package import SwarmCore
import SwarmModel
package import SwarmNode
import Transport

/// The parts of one membership in a swarm; made anew when this node joins another.
struct SwarmParts: Sendable {
    var record: NodeRecord
    var identity: NodeIdentity
    /// What the identity is locked with on disk.
    var unlockKey: UnlockKey?
    /// None while this manager is without a sound one.
    let log: LogWriter?
    let agentState: AgentStateStore
    let peers: PeerTransport
    let gossip: GossipTransport
    /// Since when the machine's addresses ask for others than those in use.
    var movedAt: Instant?
}

/// How this node comes into a swarm and out of it.
extension NodeDriver {
    /// `swarm join` waits so long, as Docker's does.
    static let joinTimeout: Duration = .seconds(20)
    static let leaveTimeout: Duration = .seconds(120)
    /// A daemon whose machine is there may be away for so long (a restart, an upgrade, a pause) before its tasks are
    /// replaced; they serve meanwhile. A machine that is gone is noticed by gossip, in about a second.
    static let daemonPatience: Duration = .seconds(30)

    /// Goes on where this node was when swarmd stopped.
    func takeUp() async throws(SwarmError) {
        guard let record = try NodeRecord.load(from: paths.record) else { return }
        let store = IdentityStore(directory: paths.certificates)
        guard try store.state() != .locked else {
            isLocked = true
            logger.warning(
                "this manager is locked; its containers go on, and 'swarm unlock' lets it go on too")
            return
        }
        try await takeUp(record, try store.load(), unlockKey: nil)
    }

    func takeUp(_ record: NodeRecord, _ identity: NodeIdentity, unlockKey: UnlockKey?)
        async throws(SwarmError)
    {
        var record = record
        let ring = identity.storageRing(.secret)
        try record.openPeers(with: ring, of: paths.record)
        followAddresses(&record)
        record.incarnation = max(record.incarnation + 1, UInt64(max(0, SystemClock.timestamp().seconds)))
        do throws(SwarmError) { try record.save(to: paths.record, with: ring) } catch {
            // A full disk: the clock alone makes this start's incarnation a greater one than the last.
            logger.error("what this node knows of its swarm cannot be kept", metadata: ["error": "\(error)"])
        }
        try await resume(record, identity, unlockKey: unlockKey)
        await renewExpired()
    }

    /// - Parameter isNew: whether the node has just come into the swarm.
    func resume(
        _ record: NodeRecord, _ identity: NodeIdentity, unlockKey: UnlockKey? = nil, isNew: Bool = false
    ) async throws(SwarmError) {
        var record = record
        generation += 1
        let generation = self.generation
        let gossipKeys = try GossipKeys.opened(
            record.sealedGossipKeys, with: identity.storageRing(.secret), of: paths.record)
        let (log, recovered) = try await openLog(&record, identity, isNew: isNew, of: generation)
        let logger = self.logger
        let agentState = AgentStateStore(path: paths.agent, ring: identity.storageRing(.secret)) { error in
            logger.warning("what this node held cannot be kept or read", metadata: ["error": "\(error)"])
        }
        let held = await agentState.load()
        let now: @Sendable () -> Timestamp = { SystemClock.timestamp() }
        var settings = PeerTransport.Configuration()
        settings.listenHost = HostAndPort.host(of: record.listenAddress)
        settings.listenPort = try HostAndPort.port(of: record.listenAddress)
        settings.strangerCalls = ClusterCall.open
        settings.patientCalls = [ClusterCall.logs]
        let peers = PeerTransport(
            configuration: settings, identity: identity, loop: loop, logger: logger, now: now,
            receive: { message, principal in
                self.hear(.peer(message, from: principal.nodeID), of: generation)
            },
            answer: { call, principal, address in await self.answer(call, from: principal, address) })
        let gossip = GossipTransport(
            listenHost: "0.0.0.0", port: configuration.gossipPort, ring: try GossipKeys.ring(gossipKeys),
            identity: identity, loop: loop, logger: logger, now: now,
            receive: { self.hear(.gossip($0), of: generation) })
        do throws(SwarmError) {
            _ = try await peers.start()
            _ = try await gossip.start()
        } catch {
            await peers.shutdown()
            await gossip.shutdown()
            // Whoever takes the swarm up again must not find them open.
            await log?.shutdown()
            await agentState.shutdown()
            throw error
        }
        swarm = SwarmParts(
            record: record, identity: identity, unlockKey: unlockKey, log: log, agentState: agentState,
            peers: peers,
            gossip: gossip)
        certificates = CertificateKeeping()
        wasRemoved = false
        machine = makeMachine(record)
        // What others said meanwhile was said to nobody.
        forgetArrived()
        step(.recovered(recovered))
        if let held { step(.restored(held)) }
        step(.agent(.configured(networkConfigurations)))
        let seeds = record.peers.compactMap { PeerAddress($0.gossipAddress) }
        step(.gossip(.join(seeds: seeds)))
        // Last: it may have to wait, and the others are to hear of this node meanwhile.
        await finishFormerOperations()
        step(.agent(.found(try await service.containers())))
    }

    private func makeMachine(_ record: NodeRecord) -> NodeMachine {
        var agentFacts = AgentFacts(
            hostname: facts.hostname, namespaceDirectory: configuration.runDirectory + "/network/netns",
            dataPathAddress: IPv4Address(record.dataPathAddress), dataPathPort: record.dataPathPort)
        agentFacts.localSubnet = standalone.bridge.subnet
        agentFacts.formerDataPaths = record.peerDataPaths
        var setup = ClusterSetup()
        // Without its log a founder would begin another swarm.
        setup.isFounder = record.isFounder && damage == nil
        setup.epoch = record.epoch
        setup.isForced = record.isForced
        setup.raft.pace(electionTimeout: configuration.gossipProfile.electionTimeout)
        setup.dispatch.silenceMax = Self.daemonPatience
        setup.managers = record.peers.filter(\.isManager).map(\.nodeID)
        let metadata = MemberMetadata(
            role: .worker, addresses: [record.advertiseAddress], dataPathAddress: record.dataPathAddress,
            version: facts.version)
        let contact = Contact(
            address: PeerAddress(
                host: HostAndPort.host(of: record.advertiseAddress), port: configuration.gossipPort),
            metadata: metadata)
        setup.gossip = ClusterSetup.Gossip(
            contact: contact, incarnation: record.incarnation,
            configuration: configuration.gossipProfile.membership)
        var generator = SystemRandomNumberGenerator()
        return NodeMachine(
            nodeID: record.nodeID, agentFacts: agentFacts,
            allocationFacts: AllocationFacts(hostRoutes: network.hostRoutes()), codec: codec,
            seed: generator.next(), setup: setup)
    }

    // MARK: Init

    func initialize(_ asked: SwarmInitialization) async throws(SwarmError) -> ControlResponse {
        try beginChange()
        defer { isChangingSwarm = false }
        guard !isLocked else { throw SwarmError(.unavailable, SwarmText.locked) }
        if machine != nil {
            guard asked.forceNewCluster else { throw SwarmError(.unavailable, SwarmText.alreadyMember) }
            return try await makeAnew(asked)
        }
        try requireNoState()
        var generator = SecureRandom()
        let nodeID = Identifier.random(using: &generator)
        let clusterID = Identifier.random(using: &generator)
        let time = SystemClock.timestamp()
        let authority = try RootWish(asked.spec.caConfig ?? CAConfig()).firstAuthority(at: time)
        let tokens = JoinTokenPair(root: authority.root, using: &generator)
        let gossipKey = SealingKey.generate()
        let identity = try CertificateKeeping.selfIssued(
            nodeID: nodeID, clusterID: clusterID, by: authority, validity: asked.spec.certificateValidity,
            at: time)
        let port = asked.dataPathPort == 0 ? 4789 : UInt16(clamping: asked.dataPathPort)
        var record = NodeRecord(nodeID: nodeID, dataPathPort: port, isFounder: true)
        try record.take(
            listen: asked.listenAddress, advertise: asked.advertiseAddress, dataPath: asked.dataPathAddress,
            on: machineAddresses)
        record.sealedGossipKeys = GossipKeys.sealed(
            [GossipKeys.text(gossipKey)], with: identity.storageRing(.secret))
        record.incarnation = UInt64(max(0, time.seconds))
        let actions = try ClusterObjects.first(
            asked, record, clusterID: clusterID, authority: authority, tokens: tokens, gossipKey: gossipKey,
            facts,
            using: &generator)
        try StateDirectory.make(paths.directory)
        do throws(SwarmError) {
            try await resume(record, identity, isNew: true)
            let response = try await write { .bootstrap(ticket: $0, actions) }
            // Only now: a crash before this leaves a node in no swarm, which is what the client was told.
            let unlockKey = try machine?.store.cluster?.unlockKey.map { text throws(SwarmError) in
                try UnlockKey(text)
            }
            try IdentityStore(directory: paths.certificates).save(identity, unlockKey: unlockKey)
            swarm?.unlockKey = unlockKey
            try record.save(to: paths.record, with: identity.storageRing(.secret))
            return response
        } catch {
            await forgetSwarm()
            throw error
        }
    }

    /// `--force-new-cluster`: what this manager knows goes on, with itself as the only manager.
    private func makeAnew(_ asked: SwarmInitialization) async throws(SwarmError) -> ControlResponse {
        if let damage { throw damage }
        guard let swarm, let machine, machine.store.cluster != nil else {
            throw SwarmError(
                .failedPrecondition,
                "This node is a worker and holds no swarm state: run --force-new-cluster on a surviving manager"
            )
        }
        var (former, record) = (swarm.record, swarm.record)
        try record.take(
            listen: asked.listenAddress, advertise: asked.advertiseAddress, dataPath: asked.dataPathAddress,
            on: machineAddresses)
        record.epoch += 1
        record.incarnation = max(record.incarnation + 1, UInt64(max(0, SystemClock.timestamp().seconds)))
        let ring = swarm.identity.storageRing(.secret)
        await suspendSwarm()
        do throws(SwarmError) {
            // The epoch before the log: managers that come back must never agree with each other in the epoch in which
            // this one agrees with itself.
            try record.save(to: paths.record, with: ring)
            let log = try LogWriter(
                path: paths.log, swarm.identity.storageRing(.raftLog), swarm.identity.storageRing(.snapshot)
            ) { _ in }
            do throws(SwarmError) {
                try await log.forceNewCluster(of: NodeMachine.memberID(of: record.nodeID))
            } catch {
                await log.shutdown()
                throw error
            }
            await log.shutdown()
            (record.isForced, record.isFounder) = (true, true)
            (former.isForced, former.isFounder, former.epoch) = (true, true, record.epoch)
            try record.save(to: paths.record, with: ring)
            try await resume(record, swarm.identity, unlockKey: swarm.unlockKey)
        } catch {
            // An address that is not here, a full disk: this node goes on as it was, or it would be in no swarm.
            interrupted = InterruptedSwarm(parts: swarm)
            interrupted?.parts.record = former
            await comeBack()
            throw error
        }
        guard await wait(upTo: Self.joinTimeout, until: \.isLeader) else {
            throw SwarmError(
                .unavailable, "the new swarm of this node has no leader yet; look at swarmd's log")
        }
        await renewExpired()
        return .created(record.nodeID)
    }

    // MARK: Join

    package func join(_ asked: SwarmJoining) async throws(SwarmError) {
        try beginChange()
        defer { isChangingSwarm = false }
        guard !isLocked else { throw SwarmError(.unavailable, SwarmText.locked) }
        guard machine == nil else { throw SwarmError(.unavailable, SwarmText.alreadyMember) }
        try requireNoState()
        guard !asked.joinToken.isEmpty else {
            throw SwarmError(
                .invalidArgument,
                "A valid join token is necessary to join this cluster: \"docker swarm join-token\" of a manager prints "
                    + "it")
        }
        let token: JoinToken
        do throws(SwarmError) {
            token = try JoinToken(asked.joinToken)
        } catch { throw SwarmError(.unknown, error.message) }
        try await checkAddresses(asked)
        let key = P256PrivateKey.generate()
        let grant = try await enrol(asked, token, key)
        let advertise = asked.advertiseAddress.isEmpty ? grant.grant.seenAddress : asked.advertiseAddress
        let identity = try NodeIdentity(
            key: key, chain: CertificateKeeping.certificates(grant.grant.chain), trust: grant.trust,
            storageKeys: [.generate()])
        var record = NodeRecord(
            nodeID: grant.grant.nodeID, dataPathPort: grant.grant.dataPathPort, isFounder: false)
        try record.take(
            listen: asked.listenAddress, advertise: advertise, dataPath: asked.dataPathAddress, on: machineAddresses)
        record.epoch = grant.grant.epoch
        record.rootEpoch = grant.grant.rootEpoch
        record.incarnation = UInt64(max(0, SystemClock.timestamp().seconds))
        record.peers = grant.grant.peers
        record.sealedGossipKeys = GossipKeys.sealed(
            grant.grant.gossipKeys, with: identity.storageRing(.secret))
        try StateDirectory.make(paths.directory)
        do throws(SwarmError) {
            try IdentityStore(directory: paths.certificates).save(identity)
            try record.save(to: paths.record, with: identity.storageRing(.secret))
            try await resume(record, identity, isNew: true)
        } catch {
            await forgetSwarm()
            throw error
        }
        let isManager = grant.grant.isManager
        let hasJoined = await wait(upTo: Self.joinTimeout) { machine in
            machine.session.session != nil && (!isManager || machine.isManager)
        }
        guard hasJoined else { throw SwarmError(.unavailable, SwarmText.joinTimeout) }
    }

    /// A swarm that could not be taken up is not to be lost by beginning another one.
    private func requireNoState() throws(SwarmError) {
        guard interrupted == nil else { throw SwarmError(.unavailable, SwarmText.interrupted) }
        guard paths.hasRecord else { return }
        throw SwarmError(
            .unavailable,
            "this node is in a swarm that it could not take up: see swarmd's log, mend that and start swarmd again, or "
                + "remove \(paths.directory) to forget the swarm")
    }

    func beginChange() throws(SwarmError) {
        guard !isChangingSwarm else {
            throw SwarmError(.unavailable, "this node is joining or leaving a swarm just now; try again")
        }
        isChangingSwarm = true
    }

    // MARK: Leave

    func leave(force: Bool) async throws(SwarmError) -> ControlResponse {
        if isLocked || interrupted != nil {
            guard force else {
                throw SwarmError(.unavailable, isLocked ? SwarmText.lockedLeave : SwarmText.interrupted)
            }
            return try await abandonSwarm()
        }
        if !force { try await awaitDemotion() }
        guard let machine else { throw SwarmError(.unavailable, SwarmText.notMember) }
        if !force, let damage { throw damage }
        if !force, machine.isManager { throw Self.refusalToLeave(machine) }
        try beginChange()
        defer { isChangingSwarm = false }
        step(.leave)
        logger.info("this node leaves the swarm")
        _ = await wait(upTo: Self.leaveTimeout) { $0.agent.isEmpty }
        // Managers that seem dead from here may be back in a moment, and count on this one's vote.
        if machine.voters.count > 1 || !machine.likelyPeers.isEmpty {
            _ = await wait(upTo: NodeMachine.farewellTimeout) { $0.mayGo }
        }
        await forgetSwarm()
        return .done
    }

    /// A manager's log says that it is demoted before the others have agreed; until then they may have no quorum
    /// without it. A worker's certificate shows that they have, long ago or not.
    private func awaitDemotion() async throws(SwarmError) {
        guard machine?.isManager == false, swarm?.identity.principal.role == .manager else { return }
        _ = await wait(upTo: NodeMachine.farewellTimeout) { !$0.mayBeNeeded }
        guard machine?.isManager == false, machine?.mayBeNeeded == true else { return }
        throw SwarmError(
            .unavailable,
            "this node is being demoted, and has not heard that the other managers go on without it: they may lose "
                + "their quorum if it leaves now. Try again once it reaches them, or use `--force`")
    }

    private static func refusalToLeave(_ machine: NodeMachine) -> SwarmError {
        let managers = machine.store.nodes.sorted.filter { $0.spec.role == "manager" }
        let reachable = managers.filter {
            $0.id == machine.nodeID || ($0.status.state != "down" && !machine.deadNodes.contains($0.id))
        }
        var text = "You are attempting to leave the swarm on a node that is participating as a manager. "
        if managers.count <= 1 {
            text +=
                "Removing the last manager erases all current state of the swarm. Use `--force` to ignore this "
            return SwarmError(.unavailable, text + "message. ")
        }
        if reachable.count - 1 <= (managers.count - 1) / 2 || managers.count == 2 {
            text +=
                "Removing this node leaves \(reachable.count - 1) managers out of \(managers.count). Without a "
            text += "Raft quorum your swarm will be inaccessible. "
        }
        text += "The only way to restore a swarm that has lost consensus is to reinitialize it with "
        return SwarmError(
            .unavailable, text + "`--force-new-cluster`. Use `--force` to suppress this message.")
    }

    /// Ends this membership's traffic; containers, kernel and disk stay as they are.
    func suspendSwarm() async {
        guard let swarm else { return }
        generation += 1
        (machine, self.swarm, isManager, damage) = (nil, nil, false, nil)
        operations.withdraw()
        // Its version would be taken for one of the next swarm's.
        wantedAgentVersion = nil
        failWaiters()
        // The record is written anew, or goes: nothing old may come after that.
        await files.finish()
        await swarm.gossip.shutdown()
        await swarm.peers.shutdown()
        await swarm.log?.shutdown()
        await swarm.agentState.shutdown()
    }

    /// Leaves nothing of the swarm behind.
    func forgetSwarm() async {
        await suspendSwarm()
        (isLocked, interrupted) = (false, nil)
        // Standalone containers stay, with the networks of this node alone.
        agentNetwork = (DesiredNetworking(), NameSpaceView())
        follow(nil)
        stepContainers(.swarmLeft)
        let (networking, view) = standalone.networking.merged(into: DesiredNetworking(), NameSpaceView())
        _ = await names.apply(view)
        _ = await network.apply(networking)
        do throws(SwarmError) { try StateDirectory.remove(paths.directory) } catch {
            logger.error("the swarm's state is left behind", metadata: ["error": "\(error)"])
        }
    }

    /// On SIGTERM: leadership is handed over, so that nobody waits for an election.
    func handOver() async {
        guard let machine, machine.isLeader, machine.voters.count > 1 else { return }
        step(.standDown)
        _ = await wait(upTo: .seconds(1)) { !$0.isLeader }
    }
}

extension PeerAddress {
    init?(_ text: String) {
        let parts = text.split(separator: ":")
        guard parts.count == 2, let port = UInt16(parts[1]) else { return nil }
        self.init(host: String(parts[0]), port: port)
    }
}

extension ClusterSpec {
    /// How long a node's certificate lasts.
    var certificateValidity: Duration {
        (caConfig?.nodeCertExpiry).flatMap { $0 > 0 ? Duration.nanoseconds($0) : nil }
            ?? CertificateAuthority.nodeValidity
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

    /// A leader's silence that starts an election, up to half as much again.
    var electionTimeout: Duration {
        switch self {
        case .lan, .local: .milliseconds(700)
        // What a burst of loss has held back has come again by then.
        case .wan: .milliseconds(2100)
        }
    }
}
