import Dispatching
import EngineHTTP
import Logging
import NameService
import PeerRelay
import Peering
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization
import Telemetry

/// Creates the parts of cluster peering, and keeps the port open while the swarm has a peer or an unused token.
@NodeLoop
final class ClusterPeering: DaemonFeature {
    private static let busyInterval: Duration = .seconds(1)
    private static let idleInterval: Duration = .seconds(5)
    /// The least time between two passes.
    private static let pause: Duration = .milliseconds(50)
    /// Between attempts to connect the networks whose socket or rules are missing.
    private static let repairInterval: Duration = .seconds(30)

    nonisolated let keeper: PeerDirectoryKeeper
    nonisolated let importer: ImportRelay
    nonisolated let dialer: PeerDialer
    /// Why the port is not open although it should be.
    private var listenError: String?
    private let context: NodeContext
    private let driver: NodeDriver
    private let networks: NetworkUpdater
    private let sessions: PeerSessions = PeerSessions()
    private let exchange: CatalogExchange
    private let gateway: PeerGateway
    private let wakeUps = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    private var listener: (host: String, server: RelayListener)?
    private var nextRepair: Instant = .zero

    init(_ node: NodeParts) {
        (context, driver, networks) = (node.context, node.driver, node.networkUpdater)
        let store: PeerStore = PeerStore(driver, port: context.configuration.peerPort)
        dialer = PeerDialer(clock: context.clock)
        keeper = PeerDirectoryKeeper(driver, node.nodeCalls)
        importer = ImportRelay(context.logger, driver, keeper, sessions, dialer)
        exchange = CatalogExchange(context, store, keeper, dialer)
        gateway = PeerGateway(context, store, keeper, ExportRelay(store, keeper, sessions, importer, dialer))
        networks.imports = importer
        sessions.check = { [weak self] grant throws(SwarmError) in
            guard let self else { throw PeerCredentials.stranger }
            try check(grant)
        }
        keeper.onChange = { [weak self] in self?.directoryChanged() }
        importer.outages.onChange = { [weak self] in self?.networks.applyImports() }
    }

    /// Whether the node should listen on the peering port.
    var isInUse: Bool {
        !keeper.directory.peers.isEmpty || keeper.invitesUntil.map { context.clock.timestamp() < $0 } == true
    }

    func addCalls(to calls: ClusterCallServer) {
        keeper.addCalls(to: calls)
        exchange.addCalls(to: calls)
    }

    func start(on host: DaemonHost) async {
        importer.use(host.kernel)
        keeper.inherit(host.inheritedNames.networks[ServiceDirectory.importsZone])
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) { PeerRoutes.add(to: &router, api, self) }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        guard isInUse else { return [] }
        state.peeringPorts = [HostPort(context.configuration.peerPort, "tcp")]
        return await PeerStatus.findings(api, listenError: listenError)
    }

    @concurrent nonisolated func warnings(
        about spec: ServiceSpec, rehearsedIn copy: ObjectStore?, _ api: NodeAPI
    ) async -> [String] {
        guard !spec.options.peerShare.isEmpty else { return [] }
        return ShareStatus.warnings(about: spec, in: await api.snapshot())
    }

    func addMetrics(to page: inout MetricsPage) { importer.addMetrics(to: &page) }
    func sessionClosed() { keeper.reset() }
    func didStep() { if keeper.needsQuery { wakeUps.continuation.yield() } }

    func didCommit(_ commit: Commit) {
        for change in commit.changes {
            switch change.after ?? change.before {
            case .resource: wakeUps.continuation.yield()
            case .service, .node, .cluster:
                guard isInUse else { continue }
                exchange.noteChange()
                wakeUps.continuation.yield()
                return
            default: break
            }
        }
    }

    /// Runs until the task is cancelled.
    func run(_ api: NodeAPI) async {
        var cancelTimer: CancelTimer?
        wakeUps.continuation.yield()
        for await _ in wakeUps.stream {
            cancelTimer?()
            keeper.queryIfNeeded()
            keeper.refresh()
            sessions.enforce()
            await updateListener()
            exchange.check()
            if importer.takeOptionChanges() || importer.zone != nil && context.clock.now() >= nextRepair {
                nextRepair = context.clock.now() + Self.repairInterval
                networks.applyImports()
            }
            cancelTimer = context.clock.schedule(after: isInUse ? Self.busyInterval : Self.idleInterval) {
                self.wakeUps.continuation.yield()
            }
            await context.clock.sleep(for: Self.pause)
        }
    }

    private func directoryChanged() {
        sessions.enforce()
        importer.directoryChanged()
        networks.applyImports()
        wakeUps.continuation.yield()
    }

    private func check(_ grant: PeerSessions.Grant) throws(SwarmError) {
        guard let machine = driver.machine else { throw SwarmError(.unavailable, SwarmText.notMember) }
        switch grant {
        case .incoming(let peerID, let node, let request):
            try driver.requireManager()
            guard let peer = keeper.directory[id: peerID] else { throw PeerCredentials.stranger }
            let labels: [String: String]? = machine.store.services.named(request.service)?.enforcedLabels
            try PeerAccess.check(request, from: node, of: peer, labels: labels)
        case .outgoing(let peerID, let request, let sandbox, let serviceID):
            guard keeper.directory[id: peerID] != nil else {
                throw SwarmError(.permissionDenied, "the peer was removed")
            }
            guard let service = serviceID.flatMap({ machine.agent.assignment?.services[id: $0] }) else { return }
            let list: String? = service.optionLabels?[AllowRule.label]
            guard PeerAccess.allows(request, from: nil, list: list, stack: service.stack) else {
                throw SwarmError(.permissionDenied, "the local service's allow.from does not list the caller")
            }
            guard importer.egress(of: sandbox).allowsFailover(of: service, port: request.port) else {
                throw SwarmError(.permissionDenied, "the caller's allow.to lacks peers:\(request.port)")
            }
        case .handedBack: break
        case .delivery(let gateway):
            guard !machine.isExpelled(gateway), !keeper.directory.peers.isEmpty else { throw PeerCredentials.stranger }
        }
    }

    /// Listens on the address that the swarm's own port has.
    private func updateListener() async {
        let host: String? = isInUse ? driver.session.map { HostAndPort.host(of: $0.record.listenAddress) } : nil
        if let open = listener, open.host != host {
            listener = nil
            await open.server.close()
        }
        guard let host else { return listenError = nil }
        let port: UInt16 = context.configuration.peerPort
        do throws(SwarmError) {
            // Follows the renewals of this node's certificate.
            _ = try keeper.credentials()
            if listener == nil {
                let server: RelayListener = try await RelayListener(
                    host: host.isEmpty ? "0.0.0.0" : host, port: port,
                    tls: { [keeper] in keeper.shared.withLock { $0?.tls } },
                    serve: { [gateway] in await gateway.serve($0) })
                listener = (host, server)
            }
            listenError = nil
        } catch {
            guard listenError != error.description else { return }
            listenError = error.description
            context.logger.warning(
                "failed to open the peering port",
                metadata: ["address": "\(host):\(port)", "port": "\(port)", "error": "\(error)"])
        }
    }
}
