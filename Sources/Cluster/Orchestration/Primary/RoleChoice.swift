import Store
import SwarmCore
import SwarmModel

/// Chooses which of the tasks that pass a service's `primary.*` probe gets its traffic. It promotes nothing.
///
/// The present primary stays while it passes: a restarted Redis claims the role for a while, so the newest claim is no
/// better. A silent node's claim counts only until a node that the leader hears makes one. Without a present primary,
/// the last one comes first, and a claim with a ``ClaimDoubt`` does not count.
struct RoleChoice {
    /// The tasks whose role changes, the new primary last.
    private(set) var changed: [SwarmTask] = []
    private(set) var revisitAt: Timestamp?

    init(among candidates: [SwarmTask], in store: ObjectStore, at now: Timestamp) {
        var tasks: [SwarmTask] = candidates.filter {
            $0.assignedRole != nil || $0.status.roleReport != nil && !$0.isStopped
        }
        tasks.sort { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
        func serves(_ task: SwarmTask) -> Bool {
            task.options.hasPrimaryProbe && task.status.roleReport != nil
                && store.nodes[task.nodeID ?? ""].map { task.isServing(on: $0) } == true
        }
        let claiming: [SwarmTask] = tasks.filter { $0.status.claimsPrimary && serves($0) }
        let heard: [ObjectID] = claiming.filter { store.nodes[$0.nodeID ?? ""]?.status.state == "ready" }.map(\.id)
        let present: ObjectID? = claiming.first { $0.assignedRole == .primary }?.id
        let chosen: ObjectID? =
            heard.first { $0 == present }
            ?? successor(among: claiming.filter { heard.contains($0.id) }, in: store, at: now) ?? present
        for var task in tasks.filter({ $0.id != chosen }) + tasks.filter({ $0.id == chosen }) {
            var role: TaskRole? = serves(task) && !task.status.claimsPrimary ? .replica : nil
            if task.id == chosen {
                role = .primary
            } else if heard.contains(task.id) {
                role = chosen == nil ? .undecided : secondClaim(of: task, at: now)
            }
            if exchange(&task.assignedRole, with: role) != role { changed.append(task) }
        }
    }

    private mutating func successor(among claims: [SwarmTask], in store: ObjectStore, at now: Timestamp) -> ObjectID? {
        guard let service = store.services[claims.first?.serviceID ?? ""] else { return claims.first?.id }
        let members = MemberRecords(of: service, in: store)
        if let last = claims.first(where: { $0.slot == members.lastPrimary }), members.lastPrimary != nil {
            return last.id
        }
        for task in claims.filter({ !members.isBehind($0) }) + claims.filter(members.isBehind) {
            switch ClaimDoubt(about: task, members, in: store, at: now) {
            case nil: return task.id
            case .isNew(let end): revisitAt = min(revisitAt ?? end, end)
            case .isBehind: break
            }
        }
        return nil
    }

    /// Nodes probe at different moments, so a short overlap is part of an ordinary change.
    private mutating func secondClaim(of task: SwarmTask, at now: Timestamp) -> TaskRole {
        guard task.assignedRole == .undecided else { return task.assignedRole == .rival ? .rival : .undecided }
        let end: Timestamp = task.updatedAt + (task.options.primaryInterval ?? .seconds(1)) + .seconds(1)
        guard task.updatedAt <= now, now < end else { return .rival }
        revisitAt = min(revisitAt ?? end, end)
        return .undecided
    }
}

extension Workspace {
    mutating func assignRoles(of service: Service) {
        let tasks: [SwarmTask] = awakeSlots(of: service).tasks
        let choice = RoleChoice(among: tasks, in: store, at: now)
        for task in choice.changed { draft.put(.task(task)) }
        if let time = choice.revisitAt { revisit(at: time) }
    }
}
