import ClusterSecurity
import Dispatching
import LinuxNetwork
import Overlay
import PeerRelay
import Peering
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Takes a peer's connection to a ready task of an exported service.
///
/// It connects to tasks and never to a virtual IP, so a connection from a peer never goes on to a peer.
@NodeLoop
final class ExportRelay {
    private struct Candidate: Sendable {
        var task: ObjectID
        var node: ObjectID
        /// Nil for a task of this node.
        var address: GatewayAddress?
    }

    private static let maximumTasks: Int = 3
    private nonisolated static let connectTimeout: Duration = .seconds(2)

    private let store: PeerStore
    private let keeper: PeerDirectoryKeeper
    private let sessions: PeerSessions
    private let importer: ImportRelay
    private nonisolated let dialer: PeerDialer

    init(
        _ store: PeerStore, _ keeper: PeerDirectoryKeeper, _ sessions: PeerSessions, _ importer: ImportRelay,
        _ dialer: PeerDialer
    ) {
        (self.store, self.keeper, self.sessions, self.importer, self.dialer) = (
            store, keeper, sessions, importer, dialer
        )
    }

    /// On a gateway. Returns the connection that leads to the task.
    func connect(
        _ link: RelayConnection, _ request: ConnectRequest, from node: ObjectID, of peerID: ObjectID
    ) async throws(SwarmError) -> RelayConnection {
        var failure: SwarmError? = SwarmError(.failedPrecondition, "service \(request.service) has no ready task")
        defer { PeerSessions.count("in", failure) }
        do throws(SwarmError) { try sessions.admit(link, .incoming(peerID: peerID, node: node, request)) } catch {
            failure = error
            throw error
        }
        for candidate in candidates(of: request.service) {
            do throws(SwarmError) {
                let connection: RelayConnection = try await open(candidate, port: request.port, beside: link)
                failure = nil
                return connection
            } catch {
                failure = SwarmError(
                    .failedPrecondition,
                    "no task of service \(request.service) accepts port \(request.port): \(error.message)")
            }
        }
        throw failure ?? PeerCredentials.stranger
    }

    /// On the task's node.
    func deliver(
        _ link: RelayConnection, to task: ObjectID, port: UInt16, from gateway: ObjectID
    ) async throws(SwarmError) -> RelayConnection {
        try sessions.admit(link, .delivery(gateway: gateway))
        return try await openLocal(task, port: port, beside: link)
    }

    /// Ready tasks in random order. A canary gets its share, and nodes that have failed lately come last.
    private func candidates(of name: String) -> [Candidate] {
        let current: ObjectStore = store.driver.store
        guard let service = current.services.named(name).map({ ServiceEndpoints($0, in: current) }) else { return [] }
        let share: Share = service.canaryShare ?? .zero
        let prefersCanary: Bool = Int.random(in: 0..<Share.all.hundredths) < share.hundredths
        let ready: [TaskEndpoint] = service.readyEndpoints.filter { !$0.isExternal }.shuffled()
        let preferred: [TaskEndpoint] =
            ready.filter { ($0.isCanary == true) == prefersCanary }
            + ready.filter { ($0.isCanary == true) != prefersCanary }
        let all: [Candidate] = preferred.compactMap { endpoint in
            var candidate: Candidate = Candidate(task: endpoint.taskID, node: endpoint.nodeID)
            guard endpoint.nodeID != store.driver.nodeID else { return candidate }
            candidate.address = current.nodes[endpoint.nodeID].flatMap { store.address(of: $0) }
            return candidate.address == nil ? nil : candidate
        }
        return Array(dialer.ordered(all, by: \.address).prefix(Self.maximumTasks))
    }

    private func open(
        _ candidate: Candidate, port: UInt16, beside link: RelayConnection
    ) async throws(SwarmError) -> RelayConnection {
        guard let address = candidate.address else {
            return try await openLocal(candidate.task, port: port, beside: link)
        }
        let credentials: PeerCredentials = try keeper.credentials()
        let verifier: PeerVerifier = PeerVerifier(trust: credentials.ownTrust, expecting: .node(candidate.node))
        return try await dialer.open(
            .deliver(task: candidate.task, port: port), at: address, verifier, tls: credentials.tls, beside: link
        ).connection
    }

    /// Connects from the network's namespace, so that what a task binds to its loopback stays private.
    private func openLocal(
        _ id: ObjectID, port: UInt16, beside link: RelayConnection
    ) async throws(SwarmError) -> RelayConnection {
        let networking: DesiredNetworking = importer.networking
        guard let agent = store.driver.machine?.agent, let container = agent.servingContainer(ofTask: id),
            agent.task(inContainer: container)?.options.export.isEmpty == false, let kernel = importer.kernel
        else { throw SwarmError(.failedPrecondition, "the task is not ready") }
        let usable: [DesiredInterface] = (networking.sandboxes[container]?.interfaces ?? []).filter {
            networking.networks[$0.networkID].map { $0.parent == nil } == true
        }
        guard let chosen = usable.first(where: { networking.networks[$0.networkID]?.isIngress != true }) ?? usable.first
        else { throw SwarmError(.failedPrecondition, "the task is on no overlay or bridge network") }
        let descriptor: Int32 = try await Self.connect(
            to: chosen.address, port: port, in: kernel.namespacePath(ofNetwork: chosen.networkID))
        return try await RelayConnection.adopt(descriptor, beside: link)
    }

    nonisolated static func connect(
        to address: IPv4Address, port: UInt16, in namespace: String, ttl: Int32 = 0
    ) async throws(SwarmError) -> Int32 {
        let attempt: Task<Int32, any Error> = Task {
            try await ProbeConnection.open(to: "\(address)", port: port, in: namespace, isLocal: false, ttl: ttl)
                .descriptor
        }
        let timer: Task<Void, any Error> = Task {
            try await Task.sleep(for: connectTimeout)
            attempt.cancel()
        }
        defer { timer.cancel() }
        do { return try await attempt.value } catch {
            let reason: String? = attempt.isCancelled ? nil : (error as? ProbeConnection.Failure)?.reason
            throw SwarmError(.failedPrecondition, reason ?? "no answer in time")
        }
    }
}

extension ServiceEndpoints {
    /// Those that get new connections.
    var readyEndpoints: [TaskEndpoint] {
        endpoints.filter { $0.takesTraffic && ($0.isCanary != true || (canaryShare ?? .zero) != .zero) }
    }
}
