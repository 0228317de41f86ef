import Store
import SwarmCore
import SwarmModel

/// A traced change of a service. It decides which of the service's later task changes it has caused.
struct ServiceChange: Sendable {
    /// A trace follows this many starting tasks, and as many stopping ones.
    static let tasksMax = 25
    /// A change causes no more task changes after this time without one.
    static let idleTimeout: Duration = .seconds(900)

    private enum Slot: Hashable {
        case number(Int)
        case node(ObjectID?)

        init(_ task: SwarmTask) { self = task.slot.map(Slot.number) ?? .node(task.nodeID) }
    }

    /// The span of the change's commit.
    let commit: TraceContext
    private let time: Timestamp
    private let replacesTasks: Bool
    /// Another task in one of these slots is a restart.
    private var filled: Set<Slot> = []
    private var (starts, stops) = (0, 0)

    /// `store` may be newer than the change.
    init(from old: Service?, to new: Service?, at time: Timestamp, commit: TraceContext, store: ObjectStore) {
        (self.commit, self.time) = (commit, time)
        replacesTasks = Self.replacesTasks(old, new)
        guard !replacesTasks, let new else { return }
        store.forEachTask(ofService: new.id) { task in
            if task.desiredState <= .complete, task.createdAt < time { filled.insert(Slot(task)) }
        }
    }

    /// Whether the change caused this new task, within the limit.
    mutating func claimStart(of task: SwarmTask) -> Bool {
        guard starts < Self.tasksMax, filled.insert(Slot(task)).inserted else { return false }
        starts += 1
        return true
    }

    /// Whether the change is why this task must stop, within the limit.
    mutating func claimStop(of task: SwarmTask) -> Bool {
        guard stops < Self.tasksMax, task.createdAt < time, replacesTasks || task.desiredState == .remove
        else { return false }
        stops += 1
        return true
    }

    private static func replacesTasks(_ old: Service?, _ new: Service?) -> Bool {
        guard let old, let new else { return true }
        return !old.spec.taskTemplate.meansSame(as: new.spec.taskTemplate)
            || !old.spec.endpointSpec.meansSame(as: new.spec.endpointSpec)
            || old.jobStatus?.jobIteration != new.jobStatus?.jobIteration || old.canary != new.canary
            || ServiceOptionTable.rows.contains {
                $0.replacesTasks && old.spec.labels?[$0.label] != new.spec.labels?[$0.label]
            }
    }
}
