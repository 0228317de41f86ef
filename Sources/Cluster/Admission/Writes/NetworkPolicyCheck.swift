package import Store
package import SwarmCore
package import SwarmModel

/// Refuses an allow list or a quarantine where the nodes could not enforce it.
package struct NetworkPolicyCheck {
    let store: ObjectStore

    package init(store: ObjectStore) { self.store = store }

    /// Checks the services that a request writes, which covers rollbacks too.
    package func check(_ actions: [StoreAction]) throws(SwarmError) {
        for service in actions.compactMap(\.writtenService) { try check(service) }
    }

    /// Tells the caller of an update that it will not reach the quarantined tasks.
    package func warnings(aboutUpdating id: ObjectID) -> [String] {
        var count = 0
        store.forEachTask(ofService: id) { if $0.quarantine != nil, !$0.status.state.isTerminal { count += 1 } }
        guard count > 0, let name = store.services[id]?.spec.name else { return [] }
        return ["service \(name) has quarantined tasks (\(count)): none is replaced or stopped before its release"]
    }

    private func check(_ service: Service) throws(SwarmError) {
        if service.spec != store.services[service.id]?.spec { try PeeringCheck(store: store).check(service.spec) }
        let mark: Quarantine? = service.quarantine ?? service.imposedRules?.egressQuarantine
        guard Self.list(of: service.spec) != nil || mark != nil, service.spec != store.services[service.id]?.spec,
            let obstacle = obstacle(in: service.spec)
        else { return }
        guard let label = Self.list(of: service.spec) else {
            throw SwarmError(
                .failedPrecondition,
                "cannot update service \(service.spec.name) while it is quarantined: \(obstacle). Release it first")
        }
        throw SwarmError(.invalidArgument, "\(label) cannot be used: \(obstacle). Remove the label")
    }

    /// The label of the first list that the service has.
    package static func list(of spec: ServiceSpec) -> String? {
        [AllowRule.label, EgressRule.label].first { spec.labels?[$0] != nil }
    }

    /// Why a service's traffic cannot be filtered; nil if it can.
    package func obstacle(in spec: ServiceSpec) -> String? {
        guard !spec.isExternal else { return "its endpoints are outside the swarm" }
        return obstacle(on: spec.attachments.compactMap(\.target))
    }

    package func obstacle(of task: SwarmTask) -> String? {
        let attached = (task.networksAttachments ?? []).map(\.network.id)
        return obstacle(on: (task.spec.networks ?? []).compactMap(\.target) + attached)
    }

    private func obstacle(on networks: [ObjectID]) -> String? {
        store.unfilteredNetwork(among: networks).map { "swarmd does not filter the traffic of \($0)" }
    }
}
