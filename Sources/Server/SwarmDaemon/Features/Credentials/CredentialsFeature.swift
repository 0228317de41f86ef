import Diagnostics
import Ports
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Reports the credentials that are within reach: the keys of a lost manager, and a cloud's metadata service.
struct CredentialsFeature: DaemonFeature {
    init(_ node: NodeParts) {}

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        let store = api.snapshot()
        let containers = api.node.standalone.machine.members.values.filter { $0.wishes.closesMetadata == nil }
        return LostKeyReport(store).findings
            + KeptMetadataAccess.findings(in: store, containers: containers.map(\.name))
    }
}

extension NodeAPI {
    /// Docker's client waits for the response without a limit, but a script may not.
    private static let replacementWait: Duration = .seconds(15)

    /// Removes a node. If it is a lost manager, it waits for the new keys, so that the next `join-token` prints one.
    @NodeLoop func removeNode(
        _ id: ObjectID, force: Bool, isWiped: Bool, as principal: Principal
    ) async throws(SwarmError) -> ControlResponse {
        // A leader of release 0.5 knows neither the mark nor the flag.
        let isMarked = snapshot().nodes[id]?.mayHoldKeys == true
        let response = try await write(.removeNode(id: id, force: force, isWiped: isWiped && isMarked), as: principal)
        // The leader warns of nothing else.
        guard case .created(_, let warnings) = response else { return response }
        let view = view
        _ = await view.wait(upTo: Self.replacementWait) {
            view.store.nodes[id] == nil && LostKeyReport(view.store).isSettled
        }
        guard view.store.nodes[id] == nil else { return response }
        return .created(id, warnings: warnings + LostKeyReport(view.store).warnings)
    }
}
