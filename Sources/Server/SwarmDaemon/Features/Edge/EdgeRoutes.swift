import APITypes
import Admission
import Allocation
import Diagnostics
import Edge
import EngineHTTP
import FoundationEssentials
import LibCrypto
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import VolumeEngines

/// `/swarmd/edge` and `/swarmd/addresses`: the hosts, and the settings. The client creates the service.
struct EdgeRoutes: Sendable {
    private static let maximumBodyBytes: Int = 16 << 20

    let api: NodeAPI
    let store: EdgeStore
    let refusals: RefusalRecorder

    func add(to router: inout Router) {
        router.on(.GET, "/swarmd/edge", access: .viewer, stacks: .filtered) { request in
            let state: EdgeState = try await store.read()
            let problems: [String: String] = await refusals.problems(on: state.servingNodes) ?? [:]
            let objects: ObjectStore = await api.snapshot()
            return try .report(
                EdgeListing.report(state, problems: problems, for: request.principal, at: api.now()) {
                    PortCensus(of: $0, in: objects).edgeProblem
                })
        }
        router.on(.GET, "/swarmd/addresses", access: .viewer, stacks: .filtered) { try .report(await addresses($0)) }
        router.on(.GET, "/swarmd/edge/disabled", access: .admin) { _ in
            guard let saved = try await api.read().resource(ofKind: DisabledEdge.kind, named: DisabledEdge.name) else {
                throw SwarmError(.notFound, "the edge has never been disabled")
            }
            return try .report(saved.spec.payload(as: DisabledEdge.self).spec)
        }
        router.on(.POST, "/swarmd/edge", access: .admin) { request in
            try .report(await configure(Self.body(of: request), as: request.principal))
        }
    }

    private func addresses(_ request: Request) async throws(SwarmError) -> [ServiceAddress] {
        let state: EdgeState = try await store.read()
        let (objects, stack): (ObjectStore, String?) = (await api.snapshot(), request.value("stack"))
        let services: [Service] = objects.services.sorted.filter {
            let own: String? = $0.spec.labels?[StackLabel.namespace]
            return request.principal.covers(stack: own) && (stack == nil || own == stack)
        }
        let isRouted: Bool = services.contains { $0.spec.labels?.keys.contains(where: RouteLabels.isTraefik) == true }
        var list: AddressList = AddressList(
            objects, certificates: EdgeListing.certificates(state, for: request.principal, at: api.now()),
            refusals: state.byService(await refusals.problems(on: isRouted ? state.servingNodes : []) ?? [:]))
        return services.sorted { $0.spec.name < $1.spec.name }.flatMap { list.addresses(of: $0) }
    }

    /// The decoder's own errors may quote a secret.
    static func body<Body: Decodable>(of request: Request) async throws -> Body {
        let data: Data = Data(try await request.body.collect(upTo: maximumBodyBytes).readableBytesView)
        guard let body = try? JSONDecoder().decode(Body.self, from: data) else {
            throw SwarmError(
                .invalidArgument, "invalid request: send a JSON object with the fields that the manual lists")
        }
        return body
    }

    private func configure(_ body: EdgeSettingsRequest, as principal: Principal) async throws -> EdgeChange {
        let objects: ObjectStore = try await api.read()
        let stored: CustomResource? = objects.resource(ofKind: EdgeSettings.kind, named: EdgeSettings.name)
        let old: EdgeSettings? = try stored?.spec.payload(as: EdgeSettings.self)
        var settings: EdgeSettings = try old ?? .generate()
        try settings.apply(body)
        try Self.check(settings)
        try await createNetwork(in: objects, as: principal)
        if settings != old {
            var spec: CustomResourceSpec = try stored?.spec ?? CustomResourceSpec(name: EdgeSettings.name, settings)
            try spec.setPayload(settings)
            let change: ResourceRequest? = stored.map { .update(id: $0.id, version: $0.version.index, spec) }
            _ = try await api.submit(.resource(change ?? .create(spec)), as: principal)
        }
        return EdgeChange(warnings: settings.warnings(after: old))
    }

    private static func check(_ settings: EdgeSettings) throws(SwarmError) {
        if !settings.directory.isEmpty { _ = try EngineProcess.find("lego") }
        let roots: [PEMBlock] = (try? PEMBlock.parse(Array(settings.caCertificates.utf8))) ?? []
        guard settings.caCertificates.isEmpty || roots.contains(where: { (try? X509Certificate(der: $0.bytes)) != nil })
        else { throw SwarmError(.invalidArgument, "the ACME server's roots must be 1 to 64 certificates in PEM") }
    }

    private func createNetwork(in objects: ObjectStore, as principal: Principal) async throws(SwarmError) {
        if let network = objects.networks.named(EdgeService.name) {
            if network.spec.isOverlay, network.spec.ingress != true { return }
            throw SwarmError(.conflict, "the network \(EdgeService.name) is not an ordinary overlay: remove it first")
        }
        let subnet: IPv4Subnet? = EdgeSubnet.choose(
            in: objects, hostRoutes: api.node.context.ports.network.hostRoutes())
        let spec: NetworkSpec = NetworkSpec(
            name: EdgeService.name, labels: [:], driverConfiguration: Driver(name: "overlay"),
            ipamOptions: IPAM(driver: Driver(name: "default"), configs: subnet.map { [IPAMConfig(subnet: "\($0)")] }),
            scope: "swarm")
        _ = try await api.submit(.createNetwork(spec), as: principal)
    }
}
