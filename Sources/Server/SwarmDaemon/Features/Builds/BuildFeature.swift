import BuildKitAPI
import EngineHTTP
import ImageBuilding
import SwarmNode

/// Builds images from Dockerfiles.
struct BuildFeature: DaemonFeature {
    private let builder: Builder
    private let sessions = Sessions()

    init(_ node: NodeParts) {
        let context: NodeContext = node.context
        builder = Builder(
            context.configuration.buildSettings(architecture: context.facts.architecture, disk: context.disk))
    }

    func start(on host: DaemonHost) async { builder.offerCaches() }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        BuildRoutes(builder: builder, sessions: sessions, api: api).add(to: &router)
        BuildCacheRoutes.add(to: &router, builder, api)
        BuildKitRoutes(builder: builder, sessions: sessions, api: api, classic: router).add(to: &router)
    }
}
