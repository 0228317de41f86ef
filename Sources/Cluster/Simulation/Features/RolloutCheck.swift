import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Once the faults are over, every rollout ends or names what blocks it, and every task serves or says why it cannot.
enum RolloutCheck {
    /// Whether the rollout is over, or tells the user what to do.
    static func awaitsUser(_ service: Service) -> Bool {
        guard let status = service.updateStatus, status.isInProgress else { return true }
        return status.awaitsPromotion || status.reason == .canaryQuarantined
    }

    static func unsettled(_ service: Service, in store: ObjectStore) -> String? {
        let tasks: [SwarmTask] = store.tasks(ofService: service.id).filter {
            !$0.status.state.isTerminal || $0.desiredState <= .running
        }
        let nodes: Int = store.nodes.count { $0.satisfies(service.spec.taskTemplate.placement) }
        guard let problem = problem(of: service, tasks, nodes: nodes) else { return nil }
        let states: [String] = tasks.map {
            "\($0.containerName)@\($0.nodeID ?? "-") \($0.status.state)->\($0.desiredState) \($0.status.err ?? "")"
        }
        return "\(service.spec.name) \(problem) (\(service.updateStatus?.message ?? "")): \(states)"
    }

    private static func problem(of service: Service, _ tasks: [SwarmTask], nodes: Int) -> String? {
        if service.runLog != nil { return "is a scheduled job" }
        if service.spec.options.backupSchedule ?? service.spec.options.backupVerify != nil { return "has a schedule" }
        if service.updateStatus?.isInProgress == true { return "has a rollout that does not end" }
        if service.quarantine != nil || tasks.contains(where: { $0.quarantine != nil }) { return "is quarantined" }
        let placed: [SwarmTask] = tasks.filter { $0.status.state != .pending || $0.status.err == nil }
        if placed.contains(where: { $0.status.state != .running || $0.desiredState != .running || $0.status.err != nil }
        ) {
            return "has a task that does not serve"
        }
        guard !service.spec.isJob else { return nil }
        if Set(tasks.map(\.displayName)).count < tasks.count { return "has two tasks in a slot" }
        if service.updateStatus?.isPaused != true, tasks.contains(where: { !$0.runsVersion(of: service.spec) }) {
            return "has an outdated task"
        }
        let wanted: Int = service.spec.isGlobal ? nodes : Int(service.spec.replicas)
        // A scale-down keeps the only serving task while the others wait for a node.
        let isKept: Bool = wanted > 0 && placed.count <= 1 && tasks.count == wanted + 1
        // It also stops none while as many slots as disruption.max allows wait for a node.
        let isLimited: Bool =
            wanted > 0 && tasks.count > wanted
            && service.spec.options.disruptionMax.map { tasks.count - placed.count >= $0 } == true
        return tasks.count == wanted || isKept || isLimited ? nil : "has \(tasks.count) of \(wanted) tasks"
    }
}
