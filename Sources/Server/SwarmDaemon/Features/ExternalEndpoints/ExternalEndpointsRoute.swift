import APITypes
import DockerAPI
import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel

/// `GET /swarmd/services/{id}/external`: the state of a service's outside addresses on each node that probes them.
///
/// Each node decides for itself, so the verdicts are not in the store and the manager queries the nodes.
struct ExternalEndpointsRoute: DaemonFeature {
    private struct Query: Codable, Sendable { var serviceID: ObjectID }

    private nonisolated static let call = NodeCall<AnyManager, Query, [ExternalEndpointReport.Verdict]>(
        "nodes.external.verdicts")

    private let monitor: ReadinessMonitor

    init(_ node: NodeParts) { monitor = node.readiness }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.call) { query, _ throws(SwarmError) in await monitor.externalVerdicts(of: query.serviceID) }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/services/{id}/external", access: .viewer, stacks: .filtered) { request in
            let store = try await api.read()
            let service = try Visibility(request.principal, store).service(request.capture("id"))
            let isProbed: Bool = service.spec.isExternal && service.spec.options.hasReadinessProbe
            let nodes: [Node] = isProbed ? store.nodes.sorted.filter { $0.status.state != "down" } : []
            let query = Query(serviceID: service.id)
            let results = await api.node.nodeCalls.callAll(
                Self.call, on: nodes.map(\.id), timeout: .seconds(2), totalTimeout: .seconds(5)
            ) { _ in query }
            var report = ExternalEndpointReport()
            for node in nodes {
                let name: String = node.description.hostname ?? node.id
                guard case .success(let verdicts)? = results[node.id] else {
                    report.silentNodes.append(name)
                    continue
                }
                for var verdict in verdicts {
                    verdict.node = name
                    report.verdicts.append(verdict)
                }
            }
            return try .report(report)
        }
    }
}
