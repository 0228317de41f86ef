import Store
import SwarmCore
import SwarmModel

/// The invariants of priorities and fair shares, for tasks that reserve memory and require nothing else but, if
/// they are global, their node.
struct QueueCheck {
    /// Two nodes full of the smallest tasks, because a task that is ahead may take the first room.
    private static let maximumVictims: Int = 8

    private(set) var preemptions: Int = 0
    /// By preemptor, since the last change of a node or a spec.
    private var victims: [ObjectID: Int] = [:]

    mutating func observe(_ before: ObjectStore, _ after: ObjectStore) throws(Violation) {
        if before.nodes.sorted != after.nodes.sorted
            || before.services.sorted.map(\.spec) != after.services.sorted.map(\.spec)
        {
            victims = [:]
        }
        for task in after.tasks.sorted where before.tasks[task.id]?.preemptor == nil {
            guard let id = task.preemptor else { continue }
            preemptions += 1
            victims[id, default: 0] += 1
            guard victims[id, default: 0] > Self.maximumVictims else { continue }
            throw Violation(text: "task \(id) keeps preempting others")
        }
    }

    static func checkPlan(from before: ObjectStore, to after: ObjectStore) throws(Violation) {
        let tasks: [SwarmTask] = after.tasks.sorted.filter { $0.memory > 0 }
        for task in tasks where before.tasks[task.id]?.preemptor == nil {
            let priority: Int = (after.tasks[task.partnerID ?? ""] ?? task).ownPriority
            guard let other = after.tasks[task.preemptor ?? ""], priority >= min(other.ownPriority, 0) else { continue }
            throw Violation(text: "\(other.containerName) has no right to preempt \(task.containerName)")
        }
        // A task that this plan preempts has counted for its stack's share.
        let holding: [SwarmTask] = tasks.filter {
            $0.isPlaced && ($0.isWanted || $0.preemptor != before.tasks[$0.id]?.preemptor)
        }
        let holders: [String: [SwarmTask]] = Dictionary(grouping: holding, by: \.stackName)
        let waiting: [SwarmTask] = tasks.filter { $0.isWanted && $0.status.state == .pending }
        for task in tasks where task.isPlaced && task.isWanted && before.tasks[task.id]?.isPlaced != true {
            let rivals: [SwarmTask] = waiting.filter { $0.memory <= task.memory && $0.suits(task.nodeID) }
            guard task.jobIteration != nil else {
                try checkService(task, against: rivals, in: after)
                continue
            }
            // It had room already, while the other stack has none.
            let isServed: Bool = holders[task.stackName]?.contains { before.tasks[$0.id]?.isPlaced == true } == true
            for other in rivals {
                // Room that is held for a stack counts for its share, and closes that room to its other tasks.
                let mayHold: Bool = waiting.contains {
                    $0.stackName == other.stackName && ($0.memory > task.memory || !$0.suits(task.nodeID))
                }
                let hasJob: Bool = holders[other.stackName]?.contains { $0.jobIteration != nil } == true
                let starves: Bool =
                    other.ownPriority == task.ownPriority && isServed && holders[other.stackName] == nil && !mayHold
                guard other.ownPriority > task.ownPriority && !(mayHold && hasJob) || starves else { continue }
                throw Violation(text: "\(task.containerName) has passed \(other.containerName) in the queue")
            }
        }
    }

    /// A new task of a replicated service does not take the room of a small global one.
    private static func checkService(_ task: SwarmTask, against rivals: [SwarmTask], in store: ObjectStore)
        throws(Violation)
    {
        guard task.slot != nil, task.partnerID == nil, task.startAfter == nil, task.replacement == nil else { return }
        guard !returnsToDataOfSidecar(task, in: store) else { return }
        let half: Int64 = (store.nodes[task.nodeID ?? ""]?.description.resources.memoryBytes ?? 0) / 2
        for other in rivals where other.nodeID != nil && other.jobIteration == nil && other.sidecars == nil {
            let own: [SwarmTask] = store.tasks(ofService: other.serviceID ?? "").filter { $0.nodeID == other.nodeID }
            guard other.partnerID == nil, other.ownPriority >= max(task.ownPriority, 0), task.volumeNode == nil,
                own.filter(\.isWanted).reduce(0, { $0 + $1.memory }) <= half
            else { continue }
            throw Violation(text: "\(task.containerName) has taken the room of \(other.containerName)")
        }
    }

    /// Such a task takes over the room that its slot had on that node.
    private static func returnsToDataOfSidecar(_ task: SwarmTask, in store: ObjectStore) -> Bool {
        (task.volumeClaims ?? []).compactMap { store.volumes[$0.name] }.contains { volume in
            volume.hasData && volume.node == task.nodeID
                && store.volumes.users(of: volume.name).contains {
                    $0.service == task.serviceID && $0.mount.sidecar != nil
                }
        }
    }

    /// At rest, a task waits only if services that it cannot preempt leave it no room.
    static func unsettled(_ task: SwarmTask, in store: ObjectStore) -> String? {
        guard task.status.state == .pending else {
            let rests: Bool = task.isServing || task.isStandby
            return rests ? nil : "\(task.containerName) is \(task.status.state)"
        }
        let open: Node? = store.nodes.sorted.first { node in
            let kept: [SwarmTask] = store.tasks(onNode: node.id).filter {
                $0.isWanted && ($0.ownPriority >= min(task.ownPriority, 0) || $0.isReplacing || $0.hasSidecarWithData)
            }
            return node.status.state == "ready" && node.spec.availability == "active" && task.suits(node.id)
                && kept.reduce(task.memory) { $0 + $1.memory } <= node.description.resources.memoryBytes ?? 0
        }
        return open.map { "\(task.containerName) starves although \($0.id) could take it" }
    }
}

extension SwarmTask {
    fileprivate var memory: Int64 { spec.reservedResources.memoryBytes ?? 0 }
    fileprivate var stackName: String { serviceLabels?[StackLabel.namespace] ?? "" }
    /// A preemption would leave that data behind.
    fileprivate var hasSidecarWithData: Bool {
        jobIteration == nil && sidecars?.contains(where: \.hasLocalVolume) == true
    }
    fileprivate var isPlaced: Bool { nodeID != nil && status.state >= .assigned }
    fileprivate func suits(_ node: ObjectID?) -> Bool { nodeID == nil || nodeID == node }
    fileprivate var isWanted: Bool { desiredState <= .complete && !status.state.isTerminal }
}
