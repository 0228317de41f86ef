import ClusterSecurity
import Dispatching
import LinuxNetwork
import Logging
import Monitoring
import NameService
import Overlay
import PeerRelay
import Peering
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// Takes the connections of this node's containers to the peers' gateways.
///
/// While the swarm has imports, each network's namespace has a socket of the daemon and rules that redirect to it.
@NodeLoop
final class ImportRelay {
    private struct Redirect {
        var namespace: UInt64
        var listener: RelayListener
        /// Nil until they are loaded.
        var rules: RedirectRules?
    }

    /// Nil where the networks are not the kernel's.
    private(set) var kernel: KernelNetwork?
    /// The DNS records of the imports.
    private(set) var zone: NetworkZone?
    /// What the node's networks were last made to match. Empty while the swarm has no peer.
    private(set) var networking: DesiredNetworking = DesiredNetworking()
    private let logger: Logger
    private let driver: NodeDriver
    private let keeper: PeerDirectoryKeeper
    private let sessions: PeerSessions
    private let dialer: PeerDialer
    /// By network, like `failover`.
    private var redirects: [String: Redirect] = [:]
    /// The services that fail over or have shares, by their virtual IP.
    private var failover: [String: [IPv4Address: ObjectID]] = [:]
    /// By service.
    private var plans: [ObjectID: SharePlan] = [:]
    let outages: PeerOutages
    private var scanned: KeyedList<ServiceEndpoints> = KeyedList()

    init(
        _ logger: Logger, _ driver: NodeDriver, _ keeper: PeerDirectoryKeeper, _ sessions: PeerSessions,
        _ dialer: PeerDialer
    ) {
        (self.logger, self.driver, self.keeper, self.sessions, self.dialer) = (logger, driver, keeper, sessions, dialer)
        outages = PeerOutages(keeper, dialer)
    }

    func use(_ kernel: KernelNetwork) { self.kernel = kernel }

    var servedZone: NetworkZone? { zone ?? keeper.inheritedZone }

    func directoryChanged() { zone = keeper.directory.zone }

    /// Whether a service's options have changed since the last call. That alone may leave the networks as they are.
    func takeOptionChanges() -> Bool {
        guard zone != nil, let services = driver.machine?.agent.assignment?.services else { return false }
        defer { scanned = services }
        return services.changes(since: scanned).contains { $0.old?.optionLabels != $0.new?.optionLabels }
    }

    /// Makes the sockets and rules match the networks that exist. One call at a time.
    func update(_ new: DesiredNetworking) async {
        guard !keeper.directory.peers.isEmpty || !redirects.isEmpty else { return networking = DesiredNetworking() }
        networking = new
        guard let kernel, zone != nil || !redirects.isEmpty else { return }
        findFailovers()
        let existing: [String: UInt64] = zone == nil ? [:] : await kernel.namespaceIdentities()
        let wanted: [String: UInt64] = existing.filter { new.networks[$0.key] != nil }
        for (id, redirect) in redirects where wanted[id] != redirect.namespace {
            redirects[id] = nil
            // The namespace may be gone, and the rules with it.
            try? await kernel.setRedirects(RedirectRules.removal, inNetwork: id)
            await redirect.listener.close()
        }
        for (id, namespace) in wanted {
            do throws(SwarmError) { try await redirect(id, namespace, kernel) } catch {
                logger.error(
                    "failed to connect a network to the peers", metadata: ["network.id": "\(id)", "error": "\(error)"])
            }
        }
    }

    private func redirect(_ id: String, _ namespace: UInt64, _ kernel: KernelNetwork) async throws(SwarmError) {
        if redirects[id] == nil {
            let descriptor: Int32 = try await kernel.openBoundSocket(inNetwork: id)
            let listener: RelayListener = try await RelayListener(descriptor: descriptor) { [weak self] client in
                guard let self else { return client.abort() }
                await serve(client, on: id)
            }
            redirects[id] = Redirect(namespace: namespace, listener: listener)
        }
        guard let redirect = redirects[id] else { return }
        var rules: RedirectRules = RedirectRules(
            port: redirect.listener.port, failover: Set((failover[id] ?? [:]).keys))
        rules.shares = (failover[id] ?? [:]).compactMapValues { plans[$0]?.total.hundredths }
        guard rules != redirect.rules else { return }
        try await kernel.setRedirects(rules.replacement, inNetwork: id)
        redirects[id]?.rules = rules
    }

    func addMetrics(to page: inout MetricsPage) {
        for service in driver.machine?.agent.assignment?.services ?? [] where service.optionLabels != nil {
            for part in plan(of: service)?.parts ?? [] {
                page.gauge(
                    "swarmd_peer_share_ratio", "The share of this node's new connections that goes to a peer now.",
                    Double(part.weight) / Double(Share.all.hundredths),
                    LabelSet(serviceID: service.id, name: service.name, stack: service.stack),
                    ["peer": part.wanted.peer])
            }
        }
    }

    private func plan(of service: ServiceEndpoints) -> SharePlan? {
        let shares: [PeerShare] = service.options.peerShare
        guard !shares.isEmpty else { return nil }
        return SharePlan(
            shares, service: service.name, stack: service.stack, in: keeper.directory, unreachable: outages.peers)
    }

    private func findFailovers() {
        (failover, plans) = ([:], [:])
        for service in driver.machine?.agent.assignment?.services ?? [] where service.optionLabels != nil {
            let twins = keeper.directory.twins(of: service.name, stack: service.stack, in: service.options.failover)
            plans[service.id] = plan(of: service)
            guard !twins.isEmpty || (plans[service.id]?.total ?? .zero) != .zero else { continue }
            for (network, address) in service.virtualIPs { failover[network, default: [:]][address] = service.id }
        }
    }

    func egress(of sandbox: String) -> PeerEgress {
        PeerEgress(
            limit: networking.sandboxes[sandbox]?.egressLimit, task: driver.machine?.agent.task(inContainer: sandbox))
    }

    private func serve(_ client: RelayConnection, on network: String) async {
        guard let (address, port) = await client.originalDestination() else { return client.abort() }
        let source: IPv4Address? = IPv4Address(client.remoteAddress)
        let sandbox: DesiredSandbox? = networking.sandboxes.values.first { sandbox in
            sandbox.interfaces.contains { $0.networkID == network && $0.address == source }
        }
        guard let sandbox, let agent = driver.machine?.agent else { return client.abort() }
        let task: SwarmTask? = agent.task(inContainer: sandbox.id)
        let caller: PeerCaller? = (task?.options.runOf ?? task?.serviceName).map { name in
            let service: ServiceEndpoints? = task?.serviceID.flatMap { agent.assignment?.services[id: $0] }
            return PeerCaller(service: name, stack: service.map(\.stack) ?? task?.serviceLabels?[StackLabel.namespace])
        }
        // The rules may be a moment behind, so a service that has just lost its shares is looked up too.
        var local: ServiceEndpoints? = failover[network]?[address].flatMap { agent.assignment?.services[id: $0] }
        let imported: PeerDirectory.Target? = keeper.directory.target(of: address)
        let isLate: Bool = local == nil && imported == nil
        if isLate { local = agent.assignment?.services.first(where: { $0.virtualIPs[network] == address }) }
        var targets: [PeerDirectory.Target?] = []
        if let local {
            targets = order(
                for: local, egress: egress(of: sandbox.id), port: port,
                mayReturn: isLate || redirects[network]?.rules?.shares[address] != nil)
        } else if networking.networks[network]?.isInternal == false, let imported {
            targets = [imported]
        }
        for target in targets {
            guard let target else {
                if await handBack(client, to: address, port: port, from: sandbox.id) { return }
                continue
            }
            let request: ConnectRequest = ConnectRequest(service: target.service, port: port, caller: caller)
            do throws(SwarmError) {
                try await relay(client, request, from: sandbox.id, to: target.peerID, failoverOf: local?.id)
                return PeerSessions.count("out", nil)
            } catch {
                PeerSessions.count("out", error)
                if error.code == .unavailable, !plans.isEmpty { outages.add(target.peerID) }
                logger.notice(
                    "a connection to a peer's service failed",
                    metadata: [
                        "peer.name": "\(keeper.directory[id: target.peerID]?.name ?? "")",
                        "service.name": "\(target.service)", "error": "\(error)",
                    ])
            }
        }
        client.abort()
    }

    /// Where to try a connection to a local service. Nil stands for its own tasks.
    private func order(
        for service: ServiceEndpoints, egress: PeerEgress, port: UInt16, mayReturn: Bool
    ) -> [PeerDirectory.Target?] {
        let mayShare: Bool =
            service.readyEndpoints.isEmpty ? egress.allowsPeers(port: port) : egress.allowsShare(port: port)
        var generator: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        let shared: [PeerDirectory.Target]? = plan(of: service)?.targets(using: &generator).filter { _ in mayShare }
        let twins: [PeerDirectory.Target] = keeper.directory.twins(
            of: service.name, stack: service.stack, in: service.options.failover)
        var all: [PeerDirectory.Target?] = []
        if mayReturn || shared != nil, !service.readyEndpoints.isEmpty {
            if let drawn = shared?.first { all.append(drawn) }
            all.append(nil)
        }
        for target in twins + (shared ?? []) where !all.contains(target) { all.append(target) }
        return all
    }

    /// Connects again from the caller's own namespace, so that the balancer and the allow lists apply as usual.
    private func handBack(
        _ client: RelayConnection, to address: IPv4Address, port: UInt16, from sandbox: String
    ) async -> Bool {
        guard let namespace = kernel?.namespacePath(of: sandbox),
            let descriptor = try? await ExportRelay.connect(
                to: address, port: port, in: namespace, ttl: RedirectRules.returnTTL),
            let connection = try? await RelayConnection.adopt(descriptor, beside: client)
        else { return false }
        do throws(SwarmError) { try sessions.admit(connection, .handedBack(sandbox: sandbox)) } catch {
            connection.abort()
            return false
        }
        connection.join(client)
        return true
    }

    private func relay(
        _ client: RelayConnection, _ request: ConnectRequest, from sandbox: String, to peerID: ObjectID,
        failoverOf service: ObjectID?
    ) async throws(SwarmError) {
        let grant: PeerSessions.Grant = .outgoing(peerID: peerID, request, sandbox: sandbox, failoverOf: service)
        try sessions.check(grant)
        let credentials: PeerCredentials = try keeper.credentials()
        guard let trust = credentials.peers[peerID], let gateways = keeper.directory[id: peerID]?.link.gateways else {
            throw PeerCredentials.stranger
        }
        let link: RelayConnection = try await dialer.open(
            .connect(request: request), gateways: gateways, of: trust, tls: credentials.tls, beside: client
        ).connection
        do throws(SwarmError) { try sessions.admit(link, grant) } catch {
            link.abort()
            throw error
        }
        link.join(client)
    }
}
