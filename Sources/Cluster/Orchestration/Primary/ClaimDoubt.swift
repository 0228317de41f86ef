package import Store
package import SwarmCore
package import SwarmModel

/// Why a task's claim to be the primary does not count while the last primary has not answered.
package enum ClaimDoubt: Equatable {
    /// Its data is empty, or is that of an earlier primary.
    case isBehind
    /// After an outage the members start at different moments, and some programs claim the role at every start.
    case isNew(until: Timestamp)

    private static let startAllowance: Duration = .seconds(30)

    /// Nil if the claim counts.
    package init?(about task: SwarmTask, _ members: MemberRecords, in store: ObjectStore, at now: Timestamp) {
        guard let last = members.lastPrimary, last != task.slot, task.assignedRole != .primary else { return nil }
        let hasYielded: Bool = store.tasks(ofService: task.serviceID ?? "").contains {
            $0.slot == last && ($0.isServing && $0.status.roleReport?.probeFailure != nil || $0.isHandingOver == true)
                && store.nodes[$0.nodeID ?? ""]?.status.state == "ready"
        }
        guard !hasYielded else { return nil }
        if members.isBehind(task) {
            self = .isBehind
            return
        }
        guard task.assignedRole != .replica, let start = task.runningSince, start <= now,
            now < start + Self.startAllowance
        else { return nil }
        self = .isNew(until: start + Self.startAllowance)
    }
}

extension Workspace {
    /// Notes in the members' volumes which of them is the primary, and which have followed it.
    mutating func recordRoles(of service: Service, _ tasks: [SwarmTask]) {
        guard service.spec.options.hasPrimaryProbe else { return }
        let heard: [SwarmTask] = tasks.filter { store.nodes[$0.nodeID ?? ""]?.status.state == "ready" }
        guard let primary = heard.first(where: { $0.role == .primary })?.slot else { return }
        let replicas: Set<Int> = Set(heard.filter { $0.role == .replica }.compactMap(\.slot))
        for record in MemberRecords(of: service, in: store).changes(primary: primary, replicas: replicas, at: now) {
            draft.put(record)
        }
    }
}
