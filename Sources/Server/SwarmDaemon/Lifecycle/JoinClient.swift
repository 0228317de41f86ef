import ClusterSecurity
import LibCrypto
import Logging
import Overlay
import SwarmCore
import SwarmModel
import SwarmNode
import Transport

/// The joining node's side of `swarm join`: trades a join token for a certificate.
@NodeLoop
struct JoinClient {
    /// No attempt starts later.
    private static let retrySeconds: Int = 120
    private static let cancellation = SwarmError(.unavailable, "the join was cancelled by \"swarm leave\"")

    private let context: NodeContext
    private let request: SwarmJoining
    private let key = P256PrivateKey.generate()

    init(_ context: NodeContext, _ request: SwarmJoining) { (self.context, self.request) = (context, request) }

    func enrol(unless isCancelled: @NodeLoop () -> Bool) async throws(SwarmError) -> ClusterLifecycle.Plan {
        guard !request.joinToken.isEmpty else {
            throw SwarmError(
                .invalidArgument,
                "A valid join token is necessary to join this cluster: \"docker swarm join-token\" of a manager prints "
                    + "it")
        }
        let token: JoinToken
        do throws(SwarmError) { token = try JoinToken(request.joinToken) } catch {
            throw SwarmError(.unknown, error.message)
        }
        try await checkAddresses()
        let (grant, dataPath) = try await askManagers(token, isCancelled)
        if isCancelled() { throw Self.cancellation }
        let identity = try NodeIdentity(
            key: key, chain: CertificateText.parse(grant.chain),
            trust: TrustBundle(pem: Array(grant.roots.utf8), clusterID: grant.clusterID), storageKeys: [.generate()])
        var record = NodeRecord(nodeID: grant.nodeID, dataPathPort: grant.dataPathPort, isFounder: false)
        let seenAddress = context.ports.peers.addresses().avoidingFloating(grant.seenAddress)
        try setAddresses(of: &record, defaultAddress: seenAddress, dataPath: dataPath)
        (record.epoch, record.rootEpoch, record.peers) = (grant.epoch, grant.rootEpoch, grant.peers)
        record.incarnation = UInt64(max(0, context.clock.timestamp().seconds))
        record.sealedGossipKeys = GossipKeys.sealed(grant.gossipKeys, with: identity.storageRing(.secret))
        return ClusterLifecycle.Plan(
            credentials: SwarmCredentials(record: record, identity: identity), opening: .new,
            joinsAsManager: grant.isManager)
    }

    private func setAddresses(
        of record: inout NodeRecord, defaultAddress: String, dataPath: IPv4Address? = nil
    ) throws(SwarmError) {
        try record.take(
            listen: request.listenAddress,
            advertise: request.advertiseAddress.isEmpty ? defaultAddress : request.advertiseAddress,
            dataPath: dataPath?.description ?? request.dataPathAddress, on: context.ports.peers.addresses())
    }

    /// Runs before a manager admits the node. A node that fails afterwards stays in the swarm's list and never reports.
    private func checkAddresses() async throws(SwarmError) {
        for remote in request.remoteAddresses { try HostAndPort.requireIPv4(remote, as: "the manager's") }
        var record = NodeRecord(nodeID: "", dataPathPort: 0, isFounder: false)
        try setAddresses(of: &record, defaultAddress: context.ports.peers.addresses().preferred)
        try await context.ports.peers.checkListening(
            (HostAndPort.host(of: record.listenAddress), HostAndPort.port(of: record.listenAddress)),
            gossipPort: context.configuration.gossipPort)
    }

    /// Tries each address in turn, and again while a manager is busy or has no leader. Throws the last failure.
    private func askManagers(_ token: JoinToken, _ isCancelled: @NodeLoop () -> Bool) async throws(SwarmError)
        -> (EnrolmentGrant, dataPath: IPv4Address?)
    {
        var failure = SwarmError(.invalidArgument, "at least 1 RemoteAddr is required to join")
        var backoff: Backoff = Backoff(initial: .milliseconds(500), maximum: .seconds(5))
        var generator: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        var isBusy: Bool = false
        let deadline: Instant = context.clock.now() + .seconds(Self.retrySeconds)
        while true {
            for remote in request.remoteAddresses {
                if isCancelled() { throw Self.cancellation }
                do throws(SwarmError) { return try await ask(HostAndPort.withPort(remote), token) } catch {
                    // Another manager would find the same fault in this node or its token.
                    guard [.unavailable, .notLeader, .deadlineExceeded].contains(error.code) else { throw error }
                    if error.code == .notLeader || error.underlying is StrangerClient.Unanswered { isBusy = true }
                    failure = Self.inDockersWords(error)
                    context.logger.info("an attempt to join failed", metadata: ["error": "\(failure)"])
                }
            }
            guard isBusy else { throw failure }
            guard context.clock.now() < deadline, await context.clock.sleep(for: backoff.next(using: &generator)) else {
                throw SwarmError(
                    failure.code,
                    "no manager accepted the join within \(Self.retrySeconds) s; check the address, and run "
                        + "\"swarmctl doctor\" on a manager", cause: failure.description)
            }
        }
    }

    private func ask(
        _ address: String, _ token: JoinToken
    ) async throws(SwarmError) -> (EnrolmentGrant, dataPath: IPv4Address?) {
        let (peers, clock, seen) = (context.ports.peers, context.clock, SeenChain())
        let offered = try await ClusterCall.roots.send((), to: address, over: peers, timeout: SwarmSession.callTimeout)
        {
            seen.set($0)
        }
        let roots = try CertificateText.parse(offered.roots)
        let trust = try token.trust(inManager: seen.chain, offering: roots, at: clock.timestamp())
        let host = HostAndPort.resolve(request.advertiseAddress, interfaces: peers.addresses().interfaces)
        let enrolment = EnrolmentRequest(
            token: request.joinToken, request: Base64.string(try X509Request.forNode(key: key).der),
            availability: request.availability, description: context.facts.description(TLSInfo()),
            address: host?.description ?? "")
        let dataPath: IPv4Address? = try await checkPath(offered) { probe throws(SwarmError) in
            try await JoinPathServer.call.send(
                JoinPathServer.Request(token: request.joinToken, probe: probe), to: address, over: peers,
                timeout: ClusterLifecycle.joinTimeout, trust: trust.managerCheck(clock))
        }
        let grant: EnrolmentGrant = try await ClusterCall.enrol.send(
            enrolment, to: address, over: peers, timeout: ClusterLifecycle.joinTimeout, trust: trust.managerCheck(clock)
        )
        return (grant, dataPath)
    }

    /// Returns a private data-path address that is better than the default. Throws if overlays would not work.
    private func checkPath(_ offered: RootsAnswer, _ ask: JoinPath.Ask) async throws(SwarmError) -> IPv4Address? {
        guard context.ports.encryptor != nil, let isPublic = offered.hasPublicAddress else { return nil }
        let machine: MachineAddresses = context.ports.peers.addresses()
        func record(seenAt address: String, dataPath: IPv4Address? = nil) throws(SwarmError) -> NodeRecord {
            var record = NodeRecord(nodeID: "", dataPathPort: 0, isFounder: false)
            try setAddresses(of: &record, defaultAddress: machine.avoidingFloating(address), dataPath: dataPath)
            return record
        }
        guard try record(seenAt: machine.preferred).hasPublicAddress || isPublic else { return nil }
        let (path, manager): (JoinPath, JoinPathServer.Answer) = (JoinPath(context), try await ask(nil))
        var chosen: IPv4Address?
        if request.advertiseAddress.isEmpty, request.dataPathAddress.isEmpty {
            if let seen = IPv4Address(manager.seenAddress) {
                try await path.testPrivateLink(from: seen, to: manager, ask)
            }
            chosen = try await path.privateAddress(insteadOf: manager.seenAddress, to: manager, ask)
        }
        if let own = try record(seenAt: manager.seenAddress, dataPath: chosen).tunnelEnds {
            try await path.test(from: own, to: manager, ask)
        }
        return chosen
    }

    /// What Docker's clients look for when nothing listens at a manager's address.
    private static func inDockersWords(_ failure: SwarmError) -> SwarmError {
        guard case .unreachable(let address) = failure.reason, let reason = failure.cause?.lowercased() else {
            return failure
        }
        return SwarmError(
            .unavailable,
            "rpc error: code = Unavailable desc = connection error: desc = \"transport: Error while dialing "
                + "dial tcp \(address): connect: \(reason)\": is swarmd running there, and is the port open?")
    }
}
