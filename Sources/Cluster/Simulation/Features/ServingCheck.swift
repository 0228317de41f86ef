import Ports
import Store
import SwarmCore
import SwarmModel

/// No plan stops the last serving containers of a service while it has another choice.
struct ServingCheck {
    /// The service after the plan.
    let service: Service
    let before: ObjectStore
    let after: ObjectStore
    let time: Timestamp

    func check(_ nodes: [SimulatedNode]) throws(Violation) {
        let tasks: [SwarmTask] = before.tasks(ofService: service.id)
        if before.services[service.id]?.stableSpec != nil, service.canary?.isPromoted == true,
            tasks.contains(where: { $0.isCanary == true && isQuarantined($0) && isLive($0) && isNew($0) })
        {
            throw Violation(text: "a quarantined canary of \(service.spec.name) is promoted")
        }
        let serving: [SwarmTask] = tasks.filter(serves)
        guard service.spec.isGlobal || service.spec.replicas > 0, !serving.contains(where: isLive) else { return }
        for task in serving {
            let container = nodes.first { $0.id == task.nodeID }?.containers.values.first { $0.task == task.id }
            guard container?.info.state == .running, let choice = otherChoice(than: task) else { continue }
            throw Violation(text: "the last serving task \(task.containerName) is stopped instead of \(choice)")
        }
    }

    private func otherChoice(than task: SwarmTask) -> String? {
        guard let node = before.nodes[task.nodeID ?? ""], node.status.state == "ready" else { return nil }
        let live: [SwarmTask] = after.tasks(ofService: service.id).filter(isLive)
        let isRemoved: Bool = after.tasks[task.id]?.desiredState == .remove
        if task.isCanary == true {
            // An abort must take all traffic from its version.
            return isRemoved && live.contains { $0.isCanary == true && isNew($0) } ? "another canary task" : nil
        }
        if isRemoved {
            // If the scale-down keeps a serving slot, what stops that slot's task is judged by itself.
            let keepsOne: Bool = before.tasks(ofService: service.id).contains {
                serves($0) && $0.isCanary != true && after.tasks[$0.id]?.desiredState != .remove
            }
            return keepsOne ? nil : "one that does not serve"
        }
        let isDrained: Bool = node.spec.availability == "drain" || task.evictionDeadline != nil
        if isDrained, service.spec.isGlobal || task.evictionDeadline.map({ $0 <= time }) == true { return nil }
        let coming: [SwarmTask] = live.filter {
            $0.isCanary != true && $0.quarantine == nil && $0.missedDeadline != true && $0.startAfter == nil
                && before.tasks[$0.id]?.status.state ?? .new >= .assigned
        }
        if coming.contains(where: {
            $0.displayName == task.displayName && before.tasks[$0.id]?.desiredState == .running
        }) {
            return "waiting for its successor"
        }
        let config: UpdateConfig = service.spec.update
        let slots: Set<String> = Set(live.filter { $0.isCanary != true }.map(\.displayName))
        guard isDrained || config.parallelism > 0 && config.parallelism < slots.count else { return nil }
        let quarantined: [String] = live.filter { $0.quarantine != nil }.map(\.displayName)
        let other: SwarmTask? = coming.first {
            $0.displayName != task.displayName && !quarantined.contains($0.displayName)
                && ($0.status.state < .running || !isDrained && config.action != "continue")
        }
        return other.map { "waiting for \($0.containerName)" }
    }

    private func serves(_ task: SwarmTask) -> Bool {
        task.desiredState == .running && task.status.state == .running && task.status.err == nil
            && !isQuarantined(task) && before.nodes[task.nodeID ?? ""]?.status.state != "down"
    }

    /// A service's quarantine reaches and leaves its tasks in the same plan that acts on it.
    private func isQuarantined(_ task: SwarmTask) -> Bool {
        service.quarantine != nil || task.quarantine != nil && task.quarantine?.isInherited != true
    }

    private func isLive(_ task: SwarmTask) -> Bool {
        after.tasks[task.id].map { $0.desiredState <= .running && !$0.status.state.isTerminal } == true
    }

    private func isNew(_ task: SwarmTask) -> Bool { task.runsVersion(of: service.spec) }
}
