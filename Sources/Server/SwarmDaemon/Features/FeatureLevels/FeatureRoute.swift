import EngineHTTP
import NIOHTTP1
import SwarmModel
import SwarmNode

/// `GET /swarmd/features`: the feature level of the swarm and of each node.
struct FeatureRoute: DaemonFeature {
    init(_ node: NodeParts) {}

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/features", access: .viewer, stacks: .shared) { _ in
            let report = FeatureReport(try await api.read(), advertised: await api.view.advertisedLevels)
            return try .report(report)
        }
    }
}
