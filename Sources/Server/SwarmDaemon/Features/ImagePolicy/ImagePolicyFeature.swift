import ContainerdRuntime
import EngineHTTP
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Holds the images of services, containers and builds to the swarm's image policies.
struct ImagePolicyFeature: DaemonFeature {
    let containers: ContainerImageGate
    nonisolated let services: ServiceImageGate

    init(_ node: NodeParts) {
        let checker = ImageChecker(node.context)
        services = ServiceImageGate(driver: node.driver, checker: checker)
        containers = ContainerImageGate(
            node.driver, checker, ImagePolicyPresence(node.context, node.driver, node.nodeCalls))
    }

    func addCalls(to calls: ClusterCallServer) {
        containers.addCalls(to: calls)
        containers.presence.addCalls(to: calls)
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        ImagePolicyRoutes(api: api, services: services, presence: containers.presence).add(to: &router)
    }

    func start(on host: DaemonHost) async { containers.usePullLogins { await host.runtime.lastPullLogin(for: $0) } }
    func run(_ api: NodeAPI) async { await containers.presence.follow() }

    nonisolated func submit(_ request: ControlRequest, as principal: Principal) async throws(SwarmError)
        -> ControlResponse?
    {
        request.changesServiceSpec ? try await services.submit(request, as: principal) : nil
    }

    func admit(_ request: ContainerRequest, images: any ImageStore) async throws(SwarmError) -> ContainerRequest {
        try await containers.admit(request, images: images)
    }
}
