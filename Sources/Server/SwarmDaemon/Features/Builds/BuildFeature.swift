import EngineHTTP

/// Builds images from Dockerfiles.
struct BuildFeature: DaemonFeature {
    init(_ node: NodeParts) {}

    func addRoutes(to router: inout Router, _ api: NodeAPI) { BuildRoutes.add(to: &router, api) }
}
