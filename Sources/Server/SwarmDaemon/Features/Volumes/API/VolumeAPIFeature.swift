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
        SourceRoute(api: api).add(to: &router)
    }

    @concurrent nonisolated func warnings(
        about spec: ServiceSpec, rehearsedIn copy: ObjectStore?, _ api: NodeAPI
    ) async -> [String] {
        await MountRoutes(api: api).warnings(about: spec, rehearsedIn: copy)
    }

    /// Records where a volume's data is before the first task could start without it. It fails the request only for
    /// an external volume that is missing.
    nonisolated func willSubmit(_ request: ControlRequest, as principal: Principal) async throws(SwarmError)
        -> Principal
    {
        guard let discovery = await discovery(for: request, as: principal) else { return principal }
        let answers: NodeInventories = await .search(discovery.nodes, for: discovery.names, node.nodeCalls)
        try discovery.external.requireVolumes(given: answers)
        let (mounted, plain) = discovery.commands(given: answers)
        for commands in [mounted, plain] {
            await withDiscardingTaskGroup { [view = node.view] group in
                for command in commands {
                    group.addTask { try? await view.write(LeaderCommand.volume(command).request()) }
                }
            }
        }
        return principal
    }

    /// This refusal stops a deployment before its first change.
    nonisolated func willRehearse(_ request: ControlRequest, as principal: Principal) async throws(SwarmError)
        -> Principal
    {
        guard let discovery = await discovery(for: request, as: principal), !discovery.external.names.isEmpty else {
            return principal
        }
        let check: ExternalVolumeCheck = discovery.external
        try check.requireVolumes(given: await .search(discovery.nodes, for: check.names, node.nodeCalls))
        return principal
    }

    private nonisolated func discovery(for request: ControlRequest, as principal: Principal) async -> VolumeDiscovery? {
        guard VolumeDiscovery.mayApply(to: request), await node.view.isManager else { return nil }
        return VolumeDiscovery(request, as: principal, in: await node.view.store)
    }
}
