import EngineHTTP
import NIOHTTP1
import SwarmModel
import SwarmNode

/// `GET /swarmd/features`: the feature level of the swarm and of each node.
enum FeatureRoute {
    static func add(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/features", access: .viewer, stacks: .shared) { _ in
            let report = FeatureReport(try await api.read(), advertised: await advertisedLevels(api))
            return try .report(report)
        }
    }

    @NodeLoop private static func advertisedLevels(_ api: NodeAPI) -> [ObjectID: FeatureLevel] {
        api.node.driver.machine?.advertisedLevels ?? [:]
    }
}
