import Dispatching
import Execution
import Overlay
import Ports
import SwarmModel

/// The tasks of this node that share a network namespace.
struct LocalSidecars: Sendable {
    /// By the partner's task.
    private var members: [ObjectID: Set<ObjectID>] = [:]

    mutating func add(_ task: SwarmTask) {
        if let partner = task.partnerID { members[partner, default: []].insert(task.id) }
        if task.sidecars != nil, members[task.id] == nil { members[task.id] = [] }
    }

    mutating func remove(_ id: ObjectID, from tasks: [ObjectID: SwarmTask]) {
        guard !members.isEmpty else { return }
        let partner: ObjectID = tasks[id]?.partnerID ?? id
        members[partner]?.remove(id)
        if members[partner]?.isEmpty == true, partner == id || tasks[partner] == nil { members[partner] = nil }
    }

    func sidecars(of partner: ObjectID) -> [ObjectID] { members[partner]?.sorted() ?? [] }

    /// Whether the task or one of its sidecars may change the routes of their namespace.
    func mayChangeRoutes(_ task: SwarmTask, in agent: AgentMachine) -> Bool {
        if Self.isRouter(task) { return true }
        return members[task.id]?.contains { agent.machines[$0]?.isGone == false && Self.isRouter(agent.tasks[$0]) }
            ?? false
    }

    /// The tasks for which these sidecars decide ``mayChangeRoutes(_:in:)``.
    func partners(ofRoutersAmong ids: Set<ObjectID>, in agent: AgentMachine) -> [ObjectID] {
        guard !members.isEmpty else { return [] }
        return ids.compactMap { id in agent.tasks[id]?.partnerID.flatMap { Self.isRouter(agent.tasks[id]) ? $0 : nil } }
    }

    private static func isRouter(_ task: SwarmTask?) -> Bool {
        guard let task else { return false }
        return task.options.containerPrivileged
            || OwnRouting.isAllowed(byCapabilities: task.spec.containerSpec?.capabilityAdd)
    }

    /// The gates that must change now that these tasks' machines have run.
    func changes(after touched: Set<ObjectID>, in agent: AgentMachine) -> [(task: ObjectID, gate: SidecarGate)] {
        guard !members.isEmpty else { return [] }
        let groups: [SidecarGroup] = Set(touched.map { agent.tasks[$0]?.partnerID ?? $0 }).sorted().compactMap {
            group(of: $0, in: agent)
        }
        return groups.flatMap(\.gates).filter { agent.machines[$0.task]?.gate != $0.gate }
    }

    /// Whether nothing may leave the partner's namespace, because its VPN client has no process.
    func hasEndedVPN(_ partner: ObjectID, in agent: AgentMachine) -> Bool {
        group(of: partner, in: agent)?.hasEndedVPN(isRouter: Self.isRouter) == true
    }

    private func group(of partner: ObjectID, in agent: AgentMachine) -> SidecarGroup? {
        func member(_ id: ObjectID) -> SidecarGroup.Member? {
            agent.tasks[id].flatMap { task in agent.machines[id].map { SidecarGroup.Member(task, $0) } }
        }
        return members[partner].map {
            SidecarGroup(
                partner: member(partner), sidecars: $0.sorted().compactMap(member),
                isPartnerLost: agent.found?[partner]?.state == .exited)
        }
    }
}

extension AgentMachine {
    /// A partner that had no container before the daemon's restart gets a new namespace.
    func hasLostNamespace(_ task: SwarmTask, _ info: ContainerInfo?) -> Bool {
        guard let partner = task.partnerID, info?.state == .created, let joined = info?.request?.network else {
            return false
        }
        let container: String = found?[partner]?.id ?? machines[partner]?.containerID ?? ""
        return joined != .namespace(path: facts.namespaceDirectory + "/" + container)
    }

    /// The length of the lease that `fence.after` gives the task.
    func lease(of task: SwarmTask) -> Duration? { leaseHolder(for: task)?.options.fenceAfter }

    /// A sidecar has the lease of its partner, which may be adopted after it.
    func leaseHolder(for task: SwarmTask) -> SwarmTask? {
        guard let id = task.partnerID else { return task }
        return tasks[id] ?? assignment?.tasks.first { $0.id == id }
    }

    /// The task and container whose network a task has: its own, or its partner's. Nil if the partner is gone.
    func networkOwner(of task: SwarmTask, _ containerID: String) -> (task: SwarmTask, containerID: String)? {
        guard let id = task.partnerID else { return (task, containerID) }
        return tasks[id].flatMap { partner in machines[id].map { (partner, $0.containerID) } }
    }
}
