import Diagnostics
import DockerAPI
import EngineHTTP
import NIOHTTP1
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Reports the feature levels and what the newest one would change, and lets an admin confirm that.
struct FeatureLevels: DaemonFeature {
    /// A worker has no store to read the swarm's level from.
    nonisolated static let call = NodeCall<StoredNode, Void, FeatureLevel>(
        "swarm.level", request: .empty, response: .json)

    init(_ node: NodeParts) {}

    /// Nil if no manager answers.
    @NodeLoop static func level(_ view: NodeView) async -> FeatureLevel? {
        view.isManager ? view.store.featureLevel : try? await view.managers.call(call, ())
    }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.call) { _, caller throws(SwarmError) in caller.store.featureLevel }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/features", access: .viewer, stacks: .filtered) { request in
            try .report(FeatureReport(try await api.read(), for: request.principal))
        }
        router.on(.POST, "/swarmd/features/confirm", access: .admin) { request in
            // A leader of release 0.5 would refuse the command without naming the nodes.
            try await api.read().requireUpgradedNodes()
            _ = try await api.submit(LeaderCommand.confirmLevel.request(), as: request.principal)
            return try .report(FeatureReport(try await api.read(), for: request.principal))
        }
    }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        let store: ObjectStore = api.snapshot()
        let level: FeatureLevel = .newest
        let pending: [Finding] = Exemptions(store).changes().map {
            .note(
                .policy, "at feature level \(level), \($0.text)",
                remedy: "\($0.remedy). Then run `\(PendingChange.confirmCommand)`")
        }
        let missing: [Node] = store.nodes.sorted.filter { $0.status.state == "down" && !$0.description.isOfNewestLevel }
        return pending
            + missing.map {
                .note(
                    .nodes,
                    "node \($0.description.hostname ?? $0.id) is down, and keeps the swarm below level \(level)",
                    remedy: "upgrade swarmd there, or run `swarmctl node rm \($0.id)`")
            }
    }
}
