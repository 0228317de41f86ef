import EngineHTTP
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The managers' routes for tracked volumes, and the search for data that a service is about to use.
struct VolumeAPIFeature: DaemonFeature {
    private let node: NodeParts

    init(_ node: NodeParts) { self.node = node }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        VolumeAPIRoutes.add(to: &router, api)
        MountRoutes(api: api).add(to: &router)
    }

    @concurrent nonisolated func warnings(
        about spec: ServiceSpec, rehearsedIn copy: ObjectStore?, _ api: NodeAPI
    ) async -> [String] {
        await MountRoutes(api: api).warnings(about: spec, rehearsedIn: copy)
    }

    /// Records where a volume's data is before the first task could start without it. It never fails the request.
    nonisolated func willSubmit(_ request: ControlRequest, as principal: Principal) async -> Principal {
        guard VolumeDiscovery.mayApply(to: request), await node.view.isManager,
            let discovery = VolumeDiscovery(request, as: principal, in: await node.view.store)
        else { return principal }
        let answers: NodeInventories = await NodeInventories.ask(
            discovery.nodes, for: discovery.names, timeout: VolumeDiscovery.timeout, node.nodeCalls)
        await withDiscardingTaskGroup { [view = node.view] group in
            for command in discovery.commands(given: answers) {
                group.addTask { try? await view.write(LeaderCommand.volume(command).request()) }
            }
        }
        return principal
    }
}
