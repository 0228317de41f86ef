import EngineHTTP

/// `swarmctl doctor`, for one node, for the whole swarm, and against the CIS benchmark.
struct DoctorFeature: DaemonFeature {
    init(_ node: NodeParts) {}

    func start(on host: DaemonHost) async {
        NodeInspector.addCalls(on: host)
        PathProber.addCalls(on: host)
        CISRoute.addCalls(on: host)
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        DoctorRoute.add(to: &router, api)
        ClusterDoctor.add(to: &router, api)
        CISRoute.add(to: &router, api)
    }
}
