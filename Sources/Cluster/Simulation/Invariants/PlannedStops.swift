import Ports
import Store
import SwarmCore
import SwarmModel

/// The traffic that one plan takes from one service. A task loses it also if only one of its sidecars stops.
///
/// It asks none of the planner's rules, so it shares no mistake with them.
struct PlannedStops {
    /// The service after the plan.
    let service: Service
    let before: ObjectStore
    let after: ObjectStore
    /// As they were before the plan.
    let tasks: [SwarmTask]

    init(of service: Service, from before: ObjectStore, to after: ObjectStore) {
        (self.service, self.before, self.after) = (service, before, after)
        tasks = before.tasks(ofService: service.id)
    }

    /// The tasks that lose their traffic, although their containers run and their nodes answer.
    func losses(on nodes: [SimulatedNode]) -> [SwarmTask] {
        guard service.spec.isGlobal || service.spec.replicas > 0 else { return [] }
        return tasks.filter { serves($0) && !goesOn($0) && runs($0, on: nodes) && !losesData($0) }
    }

    func runs(_ task: SwarmTask, on nodes: [SimulatedNode]) -> Bool {
        guard isHeard(task), let index = nodes.firstIndex(where: { $0.id == task.nodeID }) else { return false }
        return nodes[index].containers.values.contains { $0.task == task.id && $0.info.state == .running }
    }

    func isHeard(_ task: SwarmTask) -> Bool { before.nodes[task.nodeID ?? ""]?.status.state == "ready" }

    func serves(_ task: SwarmTask) -> Bool {
        guard Self.isWell(task), !isQuarantined(task), before.nodes[task.nodeID ?? ""]?.status.state != "down" else {
            return false
        }
        return task.neededSidecars.allSatisfy { need in
            before.sidecars(ofTask: task.id).contains { $0.serviceID == need.serviceID && Self.isWell($0) }
        }
    }

    func goesOn(_ task: SwarmTask) -> Bool { isLive(task) && stoppedSidecar(of: task) == nil }

    func isLive(_ task: SwarmTask) -> Bool {
        after.tasks[task.id].map { $0.desiredState <= .running && !$0.status.state.isTerminal } == true
    }

    func isRemoved(_ task: SwarmTask) -> Bool { after.tasks[task.id]?.desiredState ?? .remove == .remove }

    /// One that the task goes on needing.
    func stoppedSidecar(of task: SwarmTask) -> SwarmTask? {
        guard task.sidecars != nil, isLive(task) else { return nil }
        return before.sidecars(ofTask: task.id).first {
            Self.isWell($0) && !isLive($0) && after.services.contains($0.serviceID ?? "")
                && task.needsSidecar($0.serviceID) && after.tasks[task.id]?.needsSidecar($0.serviceID) == true
        }
    }

    /// A service's quarantine reaches and leaves its tasks in the same plan that acts on it.
    func isQuarantined(_ task: SwarmTask) -> Bool {
        service.quarantine != nil || task.quarantine != nil && task.quarantine?.isInherited != true
    }

    /// Whether its data is being replaced. What it would still acknowledge would be lost.
    func losesData(_ task: SwarmTask) -> Bool {
        if after.volumes.activeOperations.contains(where: { $0.action == .restore && isUser(task, of: $0) }) {
            return true
        }
        return (task.volumeClaims ?? []).contains { claim in
            after.volumes[claim.name].map { $0.copy != claim.copy || $0.node != task.nodeID } == true
        }
    }

    /// The move or backup for which the task stops.
    func operation(stopping task: SwarmTask) -> VolumeOperation? {
        after.volumes.activeOperations.first { $0.phase != .preparing && isUser(task, of: $0) }
    }

    private func isUser(_ task: SwarmTask, of operation: VolumeOperation) -> Bool {
        ([task] + before.sidecars(ofTask: task.id)).contains { member in
            let own: [VolumeClaim] = (member.volumeClaims ?? []).filter { $0.path != nil }
            let mounts: [Mount] = member.spec.containerSpec?.mounts ?? []
            return own.contains { operation.names.contains($0.name) }
                || mounts.contains { mount in
                    operation.names.contains(mount.source?.replacing("{{.Task.Slot}}", with: "\(task.slot ?? 0)") ?? "")
                }
        }
    }

    private static func isWell(_ task: SwarmTask) -> Bool {
        task.desiredState == .running && task.status.isReady && task.status.err == nil
    }
}
