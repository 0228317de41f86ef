import Reports
import Scheduling
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The invariants of ``PlacementWorkload``'s services.
struct PlacementRuleCheck {
    /// The first node of each sticky slot.
    private var homes: [Int: ObjectID] = [:]
    /// The placements that moves alone have led through, since anything else has changed.
    private var visited: Set<[String]> = []

    /// The moves that were under way at the latest other change. They were chosen for the state before it.
    private var earlierMoves: Set<ObjectID> = []

    /// The slot may get a new node.
    mutating func release(_ slot: Int, from node: ObjectID) {
        if homes[slot] == node { homes[slot] = nil }
    }

    mutating func observe(_ before: ObjectStore, _ after: ObjectStore) throws(Violation) {
        func isNew(_ task: SwarmTask) -> Bool { task.nodeID != nil && before.tasks[task.id]?.nodeID == nil }
        for task in after.tasks(named: "sticky").filter(isNew) {
            guard let slot = task.slot, let node = task.nodeID else { continue }
            if let home = homes.updateValue(node, forKey: slot), home != node {
                throw Violation(text: "sticky slot \(slot) has left \(home) for \(node)")
            }
        }
        // Several commits may lie between the two states, so the partner may have been stopped since.
        let partners = after.tasks(named: "sticky").filter(isNew) + before.tasks(named: "sticky").filter(\.isWanted)
        for task in after.tasks(named: "beside") where isNew(task) {
            guard !partners.contains(where: { $0.nodeID == task.nodeID }) else { continue }
            throw Violation(text: "task \(task.id) is placed without its partner")
        }
        let apart: [SwarmTask] = after.tasks(named: "apart").filter { $0.isWanted && $0.nodeID != nil }
        let others: [SwarmTask] = apart + after.tasks(named: "rival").filter(\.isWanted)
        func clash(_ task: SwarmTask, _ other: SwarmTask) -> Bool {
            // A standby starts only after its predecessor has stopped.
            let takesTurns: Bool =
                task.displayName == other.displayName && (task.isWaitingStandby || other.isWaitingStandby)
            return task.id != other.id && task.nodeID == other.nodeID && !takesTurns
        }
        for task in apart where others.contains(where: { clash(task, $0) }) {
            throw Violation(text: "task \(task.id) shares its node with a task that it avoids")
        }
        try checkMoves(before, after)
    }

    /// What is not yet as it should be for one service.
    static func unsettled(_ service: Service, in store: ObjectStore, at now: Timestamp) -> String? {
        let (name, tasks) = (service.spec.name, store.tasks(ofService: service.id).filter(\.isWanted))
        if service.placementState?.isRebalanceRequested == true || tasks.contains(where: { $0.activeMove != nil }) {
            return "\(name) is being rebalanced"
        }
        for task in tasks where task.status.state != .running {
            let rivals = store.tasks(named: "apart") + (name == "apart" ? store.tasks(named: "rival") : [])
            let taken = Set(rivals.filter(\.isWanted).compactMap(\.nodeID))
            guard task.nodeID != nil || taken.count < store.nodes.count else { continue }
            return "task \(task.id) of \(name) is \(task.status.state): \(task.status.err ?? "")"
        }
        guard name.hasPrefix("even") else { return nil }
        let fits = NodeSurvey(of: store, at: now).fits([], of: service.id)
        let (counts, open) = (fits.map(\.serviceTasks), fits.filter { $0.failures == 0 }.map(\.serviceTasks))
        if let most = counts.max(), let fewest = open.min(), most > fewest + 1 { return "\(name) is uneven: \(counts)" }
        let planned = RebalanceReport(of: service, in: store, at: now, plans: true).planned
        return planned.first.map { "\($0.task) has yet to move to \($0.to)" }
    }

    private mutating func checkMoves(_ before: ObjectStore, _ after: ObjectStore) throws(Violation) {
        let moved = after.tasks.sorted.filter { $0.move?.state == .completed && before.tasks[$0.id]?.activeMove != nil }
        for service in after.services.sorted {
            let count: Int = after.tasks(ofService: service.id).count { $0.activeMove != nil }
            let former: Int = before.tasks(ofService: service.id).count { $0.activeMove != nil }
            guard count > former, service.spec == before.services[service.id]?.spec,
                count > RebalanceRules.batchSize(of: service.spec)
            else { continue }
            throw Violation(text: "\(count) tasks of \(service.spec.name) move at once")
        }
        let explained = Set(moved.flatMap { [$0.id, $0.move?.original ?? ""] })
        let (old, new) = (before.settledTasks, after.settledTasks)
        let isUndisturbed: Bool =
            Set(old.keys).symmetricDifference(new.keys) == explained && before.nodes.sorted == after.nodes.sorted
            && before.services.sorted.map(\.spec) == after.services.sorted.map(\.spec)
        if !isUndisturbed { earlierMoves = Set(after.tasks.sorted.filter { $0.activeMove != nil }.map(\.id)) }
        guard isUndisturbed else { return visited = [] }
        guard !moved.isEmpty else { return }
        for task in moved where task.runningSince == nil {
            guard after.tasks[task.move?.original ?? ""]?.status.state == .running,
                after.nodes[task.move?.source ?? ""].map({ !$0.cannotStop(task) && $0.spec.availability != "drain" })
                    == true
            else { continue }
            throw Violation(text: "the original of task \(task.id) is stopped before that task has run")
        }
        if moved.contains(where: { earlierMoves.contains($0.id) }) { return visited = [] }
        visited.insert(old.values.sorted())
        guard visited.insert(new.values.sorted()).inserted else {
            throw Violation(text: "rebalancing has returned to an earlier placement")
        }
    }
}

extension SwarmTask {
    fileprivate var isWanted: Bool { desiredState <= .running && !status.state.isTerminal }
}

extension ObjectStore {
    fileprivate func tasks(named service: String) -> [SwarmTask] { tasks(ofService: services.named(service)?.id ?? "") }

    /// The service and the node of each placed task, without the copies of moves that are under way.
    fileprivate var settledTasks: [ObjectID: String] {
        var found: [ObjectID: String] = [:]
        tasks.forEach { task in
            guard task.isWanted, task.activeMove == nil, let node = task.nodeID else { return }
            found[task.id] = "\(task.serviceID ?? "")@\(node)"
        }
        return found
    }
}
