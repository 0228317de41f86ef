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

    @concurrent nonisolated func warnings(about spec: ServiceSpec, _ api: NodeAPI) async -> [String] {
        await MountRoutes(api: api).warnings(about: spec)
    }

    /// Records where a volume's data is before the first task could start without it. It never fails the request.
    nonisolated func willSubmit(_ request: ControlRequest, as principal: Principal) async -> Principal {
        guard VolumeDiscovery.mayApply(to: request), await node.driver.isManager,
            let discovery = VolumeDiscovery(request, as: principal, in: await node.driver.store)
        else { return principal }
        let answers: NodeInventories = await NodeInventories.ask(
            discovery.nodes, for: discovery.names, timeout: VolumeDiscovery.timeout, node.nodeCalls)
        await withDiscardingTaskGroup { [driver = node.driver] group in
            for command in discovery.commands(given: answers) {
                group.addTask { try? await Self.submitAsDaemon(command, driver) }
            }
        }
        return principal
    }

    /// Leaves out the features' hooks, so that the command does not take the place of the user's in the audit log.
    nonisolated static func submitAsDaemon(_ command: VolumeCommand, _ driver: NodeDriver) async throws(SwarmError) {
        let request: ControlRequest = try command.request()
        _ = try await driver.write(needsManager: true) {
            .request(ticket: $0, request, freshTokens: nil, principal: .daemon)
        }
    }
}
