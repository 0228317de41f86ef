import Dispatching
import LinuxNetwork
import Logging
import Overlay
import Reports
import SwarmCore
import SwarmNode

/// Runs WireGuard while this node has encrypted networks or public links: it repairs the devices, and exchanges keys
/// with the leader.
///
/// On other nodes it has no task, thread or timer.
@NodeLoop
final class OverlayEncryptor {
    /// The devices outlast the last encrypted network by this long, so that a restarting task does not cost a new key.
    private static let lingerTime: Duration = .seconds(60)
    /// The first tasks wait this long for handshakes with the other nodes.
    private static let connectTimeout: Duration = .seconds(2)
    private static let passTimeout: Duration = .seconds(30)
    /// For ``busyTime`` after a change, passes come this often. Otherwise they come every second, or less often with
    /// hundreds of peers.
    private static let busyInterval: Duration = .milliseconds(150)
    private static let busyTime: Duration = .seconds(3)

    nonisolated let configuration: WireGuardMesh.Configuration
    /// Nil unless WireGuard is running.
    private(set) var mesh: WireGuardMesh?
    private(set) var snapshot: WireGuardMesh.Snapshot?
    private(set) var client: OverlayKeyClient?
    /// This node's networks that use WireGuard.
    private(set) var networks: [DesiredNetwork] = []
    /// The step that the kernel has reached on this node's public links; nil if it has none.
    private(set) var publicLinks: LinkEncryption?
    private let clock: any NodeClock
    private let logger: Logger
    private weak var driver: NodeDriver?
    private var address: IPv4Address?
    /// What was last given to the session of this generation.
    private var stored: (session: Int, state: [UInt8])?
    /// The address of the default route if it is public, for a node that advertises a private one.
    private var defaultAddress: IPv4Address?
    private var hasPublicLink = false
    private var stopAt: Instant?
    private var busyUntil = Instant.zero
    private var wakeUps: AsyncStream<Void>.Continuation?

    init(_ configuration: WireGuardMesh.Configuration, clock: any NodeClock, logger: Logger) {
        (self.configuration, self.clock, self.logger) = (configuration, clock, logger)
    }

    /// Supervises the devices of an earlier daemon from the start, also while the node is locked.
    func connect(to node: NodeParts, _ server: OverlayKeyServer) {
        (driver, client) = (node.driver, OverlayKeyClient(node, server))
        defaultAddress = IPv4Address(node.context.facts.defaultAddress).flatMap { DataPath.isPublic($0) ? $0 : nil }
        if configuration.hasState { wake() }
    }

    /// Call before the networks are applied. Returns why encrypted networks cannot work on this node.
    func prepare(for networking: DesiredNetworking) async -> String? {
        networks = networking.networks.values.filter(\.usesWireGuard)
        guard let tunnel = networking.tunnel else {
            // The node has left its swarm.
            guard mesh != nil else { return nil }
            stopAt = clock.now()
            wake()
            await wait(upTo: Self.passTimeout) { mesh == nil }
            return nil
        }
        // The swarm switches only after every handshake, also with a node that has no overlay yet.
        hasPublicLink = tunnel.hasPublicLink
        guard !networks.isEmpty || hasPublicLink else {
            if mesh != nil, stopAt == nil { stopAt = clock.now() + Self.lingerTime }
            return nil
        }
        stopAt = nil
        if address != tunnel.address {
            address = tunnel.address
            let isNew = !configuration.hasState
            wake()
            await wait(upTo: Self.passTimeout) { snapshot?.report.node.address == tunnel.address }
            if isNew, snapshot?.isWorking == true { await wait(upTo: Self.connectTimeout) { isConnected } }
        }
        return snapshot?.isWorking == true ? nil : snapshot?.report.error ?? "WireGuard did not start in time"
    }

    /// Call after the networks are applied. A peer may switch to WireGuard as soon as the leader hears of a step.
    func didApply(_ networking: DesiredNetworking, failed: some Collection<String>) {
        let step: LinkEncryption? = networking.publicLinks
        guard step != publicLinks, !failed.contains(where: { networking.networks[$0]?.publicLinks != nil }) else {
            return
        }
        publicLinks = step
        wakeUps?.yield()
    }

    private var isConnected: Bool {
        guard let snapshot, client?.acknowledged?.node.keys.isEmpty == false else { return false }
        return snapshot.sessions.allSatisfy { $0.lastHandshake > 0 }
    }

    private func wait(upTo limit: Duration, until condition: () -> Bool) async {
        let deadline = clock.now() + limit
        while !condition(), clock.now() < deadline, await clock.sleep(for: .milliseconds(20)) {}
    }

    // MARK: The loop

    private func wake() {
        if mesh == nil {
            let (stream, continuation) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
            let mesh = WireGuardMesh(configuration, logger: logger)
            (self.mesh, wakeUps) = (mesh, continuation)
            Task { await run(mesh, stream) }
        }
        wakeUps?.yield()
    }

    private func run(_ mesh: WireGuardMesh, _ stream: AsyncStream<Void>) async {
        var cancelTimer: CancelTimer?
        for await _ in stream {
            cancelTimer?()
            if let stopAt, clock.now() >= stopAt {
                if let address = snapshot?.report.node.address { client?.withdraw(address: address) }
                (self.stopAt, address, snapshot, stored) = (nil, nil, nil, nil)
                driver?.session?.storedMesh = nil
                await mesh.remove()
                logger.info("WireGuard stopped: this node has nothing to encrypt")
                // A network may have come meanwhile.
                if address == nil { break }
            }
            await reconcile(mesh)
            let idle: Duration = max(.seconds(1), .milliseconds(4 * (snapshot?.sessions.count ?? 0)))
            cancelTimer = clock.schedule(after: clock.now() < busyUntil ? Self.busyInterval : idle) {
                self.wakeUps?.yield()
            }
        }
        (self.mesh, wakeUps, stopAt) = (nil, nil, nil)
    }

    private func reconcile(_ mesh: WireGuardMesh) async {
        let (admitted, removed) = (driver?.machine?.session.admitted, driver?.machine?.session.removed ?? [])
        let (former, update) = (snapshot?.report, client?.takeUpdate())
        if snapshot == nil, let state = driver?.session?.storedMesh { await mesh.restore(state) }
        var own: NodeKeys? = address.map { NodeKeys(address: $0) }
        own?.publicAddress = driver?.session?.record.tunnelEnds?.publicAddress ?? defaultAddress
        snapshot = await mesh.reconcile(
            own: own, update: update,
            isMember: { !removed.contains($0) && admitted?.contains($0) != false }, now: { [clock] in clock.now() })
        guard let snapshot else { return }
        // The key of a node that has just joined may come before the news of its admission.
        if !removed.isSuperset(of: snapshot.droppedPeers) { client?.restart() }
        if snapshot.report != former || update?.isEmpty == false { busyUntil = clock.now() + Self.busyTime }
        if let state = snapshot.state { store(state) }
        client?.send(report(of: snapshot)) { [weak self] in self?.wakeUps?.yield() }
    }

    private func store(_ state: [UInt8]) {
        guard let driver, let session = driver.session, address != nil,
            stored?.session != driver.generation || stored?.state != state
        else { return }
        stored = (driver.generation, state)
        session.storedMesh = state
    }

    /// Every change of a report wakes all nodes, so handshakes are in it only while the leader may wait for them.
    private func report(of snapshot: WireGuardMesh.Snapshot) -> KeyReport {
        var report: KeyReport = snapshot.report
        // Until the networks are applied, the node is not ready for any step.
        let isPending: Bool = publicLinks == nil && networks.contains { $0.publicLinks != nil }
        report.publicLinks = isPending ? .offered : publicLinks
        guard hasPublicLink, !isPending, publicLinks ?? .offered == .offered else { return report }
        let time: Timestamp = clock.timestamp()
        report.connectedPeers = Set(snapshot.sessions.filter { $0.isAlive(at: time) }.map(\.node))
        return report
    }
}
