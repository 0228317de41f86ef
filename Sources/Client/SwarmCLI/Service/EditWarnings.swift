import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Says which parts of a change will have no effect.
enum EditWarnings {
    /// For `stack deploy`, `stack plan` and `stack rollback`. Returns the objects that stay other than asked.
    @discardableResult
    static func report(on intent: StackIntent, _ invocation: Invocation) async -> [String] {
        let (specs, state): (StackSpecs, StackState) = (intent.specs, intent.snapshot.state)
        let onNodes: VolumeComparison = await comparison(specs.services.map(\.spec), invocation.client)
        let order: DeploymentOrder = DeploymentOrder(
            specs, intent.plan, over: state, awaitsAll: StackDeployment.asksToWait(invocation))
        let edits = UnappliedEdits(specs, over: state, onNodes: onNodes)
        for line in edits.warnings + order.warnings { invocation.console.complain(line.printable) }
        return edits.shortfalls
    }

    /// For `service update`, which turns `old` into `new`.
    static func lines(
        _ change: ServiceChange, from old: ServiceSpec, to new: ServiceSpec, _ client: EngineClient
    ) async -> [String] {
        var change: ServiceChange = change
        if change.flags.isSet("network-rm"), let networks = try? await client.networks(filters: []) {
            for network in networks where change.references.networks[network.name] == nil {
                change.references.networks[network.name] = network.id
            }
        }
        let removals: [String] = change.unmatchedRemovals(in: old).map(\.description)
        guard change.flags.isSet("mount-add") else { return removals }
        let edits = UnappliedEdits(from: old, to: new, onNodes: await comparison([new], client))
        return removals + edits.warnings.map { "Warning: " + $0.printable }
    }

    /// Incomplete for Docker Engine, which lacks the route, and for a viewer.
    private static func comparison(_ services: [ServiceSpec], _ client: EngineClient) async -> VolumeComparison {
        let volumes: [VolumeDefinition] = UnappliedEdits.comparableVolumes(of: services)
        guard !volumes.isEmpty,
            let answer = try? await client.post(VolumeComparison.route, body: VolumeComparison.Request(volumes))
        else { return VolumeComparison() }
        return (try? EngineClient.decode(answer)) ?? VolumeComparison()
    }
}
