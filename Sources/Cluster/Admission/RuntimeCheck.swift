package import Store
package import SwarmCore
package import SwarmModel

/// Compares a service's `container.runtime` with the runtimes that the nodes advertise.
package struct RuntimeCheck {
    private static let label: String = ServiceOptionTable.prefix + "container.runtime"

    private let store: ObjectStore

    package init(store: ObjectStore) { self.store = store }

    /// Checks the services that a request writes, which covers rollbacks too. Returns warnings.
    package func check(_ actions: [StoreAction]) throws(SwarmError) -> [String] {
        var warnings: [String] = []
        for service in actions.compactMap(\.writtenService) { warnings += try check(service.spec) }
        return warnings
    }

    /// What ``check(_:)`` would refuse, so that a deployment can stop before its first change.
    package func refusals(of specs: [ServiceSpec]) -> [String] {
        specs.compactMap { spec in
            do throws(SwarmError) { _ = try check(spec) } catch { return error.message }
            return nil
        }
    }

    /// A runtime that the service has already is not checked, so it can be updated after its nodes have left.
    private func check(_ spec: ServiceSpec) throws(SwarmError) -> [String] {
        guard let name = spec.options.containerRuntime, name != NodeRuntimes.runc,
            name != store.services.named(spec.name)?.spec.options.containerRuntime
        else { return [] }
        let nodes: [Node] = store.nodes.sorted
        guard nodes.contains(where: { $0.description.hasRuntime(name) }) else {
            throw SwarmError(
                .invalidArgument,
                "service \(spec.name): no node has the runtime \(name): start one with "
                    + "`swarmd --add-runtime \(name)=PATH`, or change \(Self.label)")
        }
        let eligible: [Node] = nodes.filter {
            $0.status.state == "ready" && $0.spec.availability == "active" && $0.satisfies(spec.taskTemplate.placement)
        }
        let lacking: Int = eligible.count { !$0.description.hasRuntime(name) }
        if lacking == eligible.count {
            return ["service \(spec.name): no available node that suits it has the runtime \(name), so new tasks wait"]
        }
        guard lacking > 0, spec.mode.global != nil || spec.mode.globalJob != nil else { return [] }
        return [
            "service \(spec.name): the runtime \(name) is missing on \(lacking) of its \(eligible.count) nodes, where "
                + "new tasks wait. Exclude those nodes with a constraint"
        ]
    }

    /// Another runtime may hand out the node's devices, and runc leaves a sandbox that the node has made its default.
    func violations(of spec: ServiceSpec, policy: EffectivePolicy, stack: String?) -> [Violation] {
        guard let name = spec.options.containerRuntime, !policy.shares(.runtime, name) else { return [] }
        let offers: [NodeDescription] = store.nodes.sorted.map(\.description).filter { $0.hasRuntime(name) }
        guard offers.isEmpty || !offers.allSatisfy({ $0.allowsRuntime(name) }) else { return [] }
        return [
            Violation(
                .runtime, "chooses the runtime \(quoted(name)) instead of its node's default",
                PolicyRemedy.sharing(SharedKind.runtime.rawValue, name, with: stack)
                    .advice(after: "remove \(Self.label)"))
        ]
    }
}
