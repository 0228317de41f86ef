import Store
import SwarmCore
import SwarmModel

/// Finds the node on which a waiting task gets room with the least harm.
struct RoomSearch {
    struct Room {
        let position: Int
        /// The tasks whose end it needs.
        let leaving: [SwarmTask]
        /// Those of them to preempt now.
        let victims: [SwarmTask]
        /// How many of them are jobs that have to finish.
        let jobs: Int

        var isPreempted: Bool { jobs == 0 && (!victims.isEmpty || leaving.contains(where: \.isPreempted)) }

        fileprivate var cost: (Int, Int, Int, Int) {
            (jobs, victims.count, victims.map(\.priority).max() ?? .min, position)
        }
    }

    /// By node: the tasks that are stopping, will finish, or have a negative priority. Those to spare come first.
    private var candidates: [Int: [SwarmTask]] = [:]

    init(in store: ObjectStore, _ ledger: NodeLedger) {
        let relevant: Int = store.services.count { $0.spec.isJob || $0.spec.labels?[TaskPriority.label] != nil }
        for (position, node) in ledger.nodes.enumerated() where relevant > 0 && ledger.isAvailable[position] {
            store.forEachTask(onNode: node.id) { task in
                guard task.holdsResources, task.quarantine == nil, task.reservesRoom,
                    !task.takesRoom || task.jobIteration != nil || task.priority < 0
                else { return }
                candidates[position, default: []].append(task)
            }
            candidates[position]?.sort { $0.sparingOrder < $1.sparingOrder }
        }
    }

    /// `nodes` lack only room. `fits` says whether the task suits one of them by a ledger, and `allowed`
    /// which tasks may be preempted together.
    func room(
        for task: SwarmTask, on nodes: [Int], _ ledger: NodeLedger, fits: (Int, NodeLedger) -> Bool,
        allowed: ([SwarmTask]) -> [SwarmTask]
    ) -> Room? {
        var (ledger, best): (NodeLedger, Room?) = (ledger, nil)
        let priority: Int = task.priority
        for position in nodes {
            guard let all = candidates[position] else { continue }
            /// The part of `tasks` that must leave beside `others`; nil if all of them are not enough.
            func needed(_ tasks: [SwarmTask], beside others: [SwarmTask]) -> [SwarmTask]? {
                ledger.fewest(of: tasks, beside: others, at: position) { fits(position, $0) }
            }
            let stopping: [SwarmTask] = all.filter { !$0.takesRoom }
            let lower: [SwarmTask] = allowed(all.filter { $0.takesRoom && $0.yields(to: priority, of: task.serviceID) })
            let jobs: [SwarmTask] = all.filter {
                $0.takesRoom && $0.jobIteration != nil && !$0.yields(to: priority, of: task.serviceID)
            }
            let room: Room
            if let victims = needed(lower, beside: stopping) {
                room = Room(position: position, leaving: stopping + victims, victims: victims, jobs: 0)
            } else if let awaited = needed(jobs, beside: stopping + lower) {
                room = Room(position: position, leaving: stopping + lower + awaited, victims: [], jobs: awaited.count)
            } else {
                continue
            }
            if best.map({ room.cost < $0.cost }) ?? true { best = room }
        }
        return best
    }

    /// The task has been told to stop.
    mutating func update(_ task: SwarmTask, at position: Int) {
        candidates[position] = candidates[position]?.map { $0.id == task.id ? task : $0 }
    }
}

extension SwarmTask {
    /// Sparing the small tasks first leaves few victims. Of equal ones, the newest loses the least work.
    fileprivate var sparingOrder: (Int, Int64, Int64, Timestamp, ObjectID) {
        (-priority, bookedResources?.memoryBytes ?? 0, bookedResources?.nanoCPUs ?? 0, createdAt, id)
    }

    fileprivate func yields(to other: Int, of service: ObjectID?) -> Bool {
        priority < min(other, 0) && serviceID != service && volumeClaims == nil && isCanary != true && !isReplacing
            && TaskPriority.protection(spec, options, isJob: jobIteration != nil) == nil
            && (jobIteration != nil || sidecars?.contains { $0.hasLocalVolume && $0.writesStorage } != true)
    }
}
