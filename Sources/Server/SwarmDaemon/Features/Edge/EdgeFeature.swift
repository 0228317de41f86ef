import APITypes
import Admission
import Diagnostics
import Edge
import EngineHTTP
import HostSystem
import Ports
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// The HTTPS edge: managers know its routes, the leader orders its certificates, and each node feeds its own Traefik.
struct EdgeFeature: DaemonFeature {
    private let clock: any NodeClock
    private let view: NodeView
    private let store: EdgeStore
    private let agent: EdgeAgent
    private let issuer: EdgeIssuer
    private let refusals: RefusalRecorder

    init(_ node: NodeParts) {
        (view, store) = (node.view, EdgeStore(node.context, node.view))
        clock = node.context.clock
        agent = EdgeAgent(node.context, node.view, store)
        issuer = EdgeIssuer(node.context, node.view, store)
        refusals = RefusalRecorder(node, store)
        node.networkUpdater.edge = agent
    }

    func addCalls(to calls: ClusterCallServer) {
        store.add(to: calls)
        calls.on(EdgeAgent.problemsCall) { _, _ throws(SwarmError) in
            guard let problems = await agent.problems() else {
                throw SwarmError(.unavailable, "this node's Traefik has not loaded the routes yet")
            }
            return problems
        }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        EdgeRoutes(api: api, store: store, refusals: refusals).add(to: &router)
        EdgeCertificateRoutes(api: api, store: store).add(to: &router)
    }

    func run(_ api: NodeAPI) async { await issuer.run() }
    func didCommit(_ commit: Commit) { store.note(commit) }
    func tick() { refusals.check() }
    func swarmErased() { agent.stop() }

    nonisolated func willSubmit(
        _ request: ControlRequest, as principal: Principal
    ) async throws(SwarmError) -> Principal {
        if principal.role >= .admin, case .removeService(let id) = request { try await store.saveIfEdge(id) }
        return try await willRehearse(request, as: principal)
    }

    /// The edge's tasks get every private key.
    nonisolated func willRehearse(
        _ request: ControlRequest, as principal: Principal
    ) async throws(SwarmError) -> Principal {
        guard principal.role < .admin else { return principal }
        var specs: [ServiceSpec?] = []
        switch request {
        case .createService(let spec, _): specs = [spec]
        case .updateService(let id, _, let spec, _): specs = [spec, await view.store.services[id]?.spec]
        case .removeService(let id): specs = [await view.store.services[id]?.spec]
        default: break
        }
        guard specs.compactMap(\.self).contains(where: EdgeService.isEdge) else { return principal }
        throw SwarmError(.permissionDenied, "\(principal) cannot change the edge's service: that needs an admin")
    }

    @concurrent nonisolated func warnings(
        about spec: ServiceSpec, rehearsedIn copy: ObjectStore?, _ api: NodeAPI
    ) async -> [String] {
        // A rehearsal reviews routes itself.
        guard copy == nil else { return [] }
        let labels: [[String: String]?] = [spec.labels, spec.taskTemplate.containerSpec?.labels]
        guard labels.contains(where: { $0?.keys.contains(where: RouteLabels.isTraefik) == true }) else { return [] }
        var review: RouteReview = RouteReview(await view.store)
        return review.findings(about: spec, isWritten: true).map(\.sentence)
    }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        var findings: [Finding] = []
        // Tunnels have no feature of their own.
        for check in api.snapshot().services.sorted.compactMap({ ShippedImageCheck($0) }) {
            let image: ImageInfo? = try? await api.images.image(check.image)
            let old = check.finding(built: image?.created, labels: image?.configuration.labels, at: api.now())
            if let old { findings.append(old) }
        }
        guard store.isEnabled, await store.state().settings?.directory.isEmpty == false, Program.find("lego") == nil
        else { return findings }
        return findings
            + [.problem(.runtime, "the edge gets no certificates while this node leads", remedy: "apt install lego")]
    }

    func expiries() async -> [Expiry] {
        guard view.isManager, store.isEnabled else { return [] }
        return await Self.expiries(in: store.state(), at: clock.timestamp())
    }

    @concurrent nonisolated static func expiries(in state: EdgeState, at now: Timestamp) async -> [Expiry] {
        var all: [Expiry] = []
        if let settings = state.settings, !settings.directory.isEmpty {
            all = Expiry.bundle(
                .acmeCA, "edge", "the CA certificate of the ACME server", .init(pem: settings.caCertificates), at: now)
        }
        var seen: Set<String> = []
        for (name, host) in state.choice.hosts.sorted(by: { $0.key < $1.key }) {
            guard let pair = host.pair, seen.insert(pair.fingerprint).inserted else { continue }
            // There may be thousands of ordered ones, and their CA keeps its chain valid.
            let terms: [Expiry.Term] =
                host.isUploaded ? .init(pem: pair.chain) : [Expiry.Term(from: pair.notBefore, to: pair.notAfter)]
            guard var expiry = Expiry.chain(.edgeCertificate, name, "the edge's certificate for \(name)", terms)
            else { continue }
            if let order = host.order, !host.isUploaded {
                (expiry.isAutomatic, expiry.cause) = (true, state.certificates[order]?.error)
                expiry.remedy =
                    "remove the cause that `swarmctl edge ls` shows, and run `swarmctl edge certificate renew \(order)`"
            }
            all.append(expiry)
        }
        return all
    }

    func addMetrics(to page: inout MetricsPage) {
        for (name, host) in issuer.hosts {
            page.gauge(
                "swarmd_edge_certificate_expiry_timestamp_seconds", "When a host's certificate expires; 0 without one.",
                host.pair?.notAfter.seconds ?? 0, ["host": name])
        }
    }
}
