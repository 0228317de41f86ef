import Store
import SwarmCore
import SwarmModel

/// The invariants of priorities and fair shares, for tasks that reserve memory and have no other requirement.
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
            guard let other = after.tasks[task.preemptor ?? ""], task.priority >= min(other.priority, 0) else {
                continue
            }
            throw Violation(text: "\(other.containerName) has no right to preempt \(task.containerName)")
        }
        // A task that this plan preempts has counted for its stack's share.
        let holding: [SwarmTask] = tasks.filter {
            $0.nodeID != nil && ($0.isWanted || $0.preemptor != before.tasks[$0.id]?.preemptor)
        }
        let holders: [String: [SwarmTask]] = Dictionary(grouping: holding, by: \.stackName)
        let waiting: [SwarmTask] = tasks.filter { $0.isWanted && $0.status.state == .pending }
        for task in tasks where task.jobIteration != nil && task.nodeID != nil && before.tasks[task.id]?.nodeID == nil {
            // It had room already, while the other stack has none.
            let isServed: Bool = holders[task.stackName]?.contains { before.tasks[$0.id]?.nodeID != nil } == true
            for other in waiting where other.memory <= task.memory {
                let starves: Bool = other.priority == task.priority && isServed && holders[other.stackName] == nil
                guard other.priority > task.priority || starves else { continue }
                throw Violation(text: "\(task.containerName) has passed \(other.containerName) in the queue")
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
                $0.isWanted && ($0.priority >= min(task.priority, 0) || $0.isReplacing || $0.hasSidecarWithData)
            }
            return node.status.state == "ready" && node.spec.availability == "active"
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
    fileprivate var isWanted: Bool { desiredState <= .complete && !status.state.isTerminal }
}
