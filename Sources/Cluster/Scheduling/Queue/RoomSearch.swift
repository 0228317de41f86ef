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
        /// Whether it needs the end of a task that can take long to stop.
        var isSlow: Bool = false
        /// Whether it needs the end of a job of the task's own stack.
        var awaitsOwnJob: Bool = false

        var isPreempted: Bool { jobs == 0 && (!victims.isEmpty || leaving.contains(where: \.isPreempted)) }
    }

    private let store: ObjectStore
    /// By node: the tasks that are stopping, will finish, or have a negative priority. Those to spare come first.
    private var candidates: [Int: [SwarmTask]] = [:]

    init(in store: ObjectStore, _ ledger: NodeLedger) {
        self.store = store
        guard store.lookups.catalog.hasService(with: .jobOrPriority) else { return }
        for (position, node) in ledger.nodes.enumerated() where ledger.isAvailable[position] {
            for task in store.lookups.placement.yieldingTasks(on: node.id).compactMap({ store.tasks[$0] }) {
                guard task.quarantine == nil,
                    !task.takesRoom || task.jobIteration != nil || store.priority(of: task) < 0
                else { continue }
                candidates[position, default: []].append(task)
            }
            candidates[position]?.sort { $0.sparingOrder(in: store) < $1.sparingOrder(in: store) }
        }
    }

    /// `nodes` lack only room. `fits` says whether the task suits one of them by a ledger, and `allowed`
    /// which tasks may be preempted together.
    func room(
        for task: SwarmTask, on nodes: [Int], _ ledger: NodeLedger, fits: (Int, NodeLedger) -> Bool,
        allowed: ([SwarmTask]) -> [SwarmTask]
    ) -> Room? {
        var (ledger, best): (NodeLedger, Room?) = (ledger, nil)
        let priority: Int = store.priority(of: task)
        for position in nodes {
            guard let all = candidates[position] else { continue }
            /// The part of `tasks` that must leave beside `others`; nil if all of them are not enough.
            func needed(_ tasks: [SwarmTask], beside others: [SwarmTask]) -> [SwarmTask]? {
                ledger.fewest(of: tasks, beside: others, at: position) { fits(position, $0) }
            }
            let stopping: [SwarmTask] = all.filter { !$0.takesRoom }
            let lower: [SwarmTask] = allowed(all.filter { $0.takesRoom && yields($0, to: task, priority) })
            let jobs: [SwarmTask] = all.filter {
                $0.takesRoom && $0.jobIteration != nil && !yields($0, to: task, priority)
            }
            let quick: [SwarmTask] = stopping.filter { !store.main(of: $0).stopsSlowly }
            let room: Room
            if let victims = needed(lower.filter { !store.main(of: $0).stopsSlowly }, beside: quick) {
                room = Room(position: position, leaving: quick + victims, victims: victims, jobs: 0)
            } else if let victims = needed(lower, beside: stopping) {
                room = Room(position: position, leaving: stopping + victims, victims: victims, jobs: 0, isSlow: true)
            } else if let awaited = needed(jobs, beside: stopping + lower) {
                let others: [SwarmTask] = jobs.filter { $0.stack != task.stack }
                room = Room(
                    position: position, leaving: stopping + lower + awaited, victims: [], jobs: awaited.count,
                    awaitsOwnJob: others.count < jobs.count && needed(others, beside: stopping + lower) == nil)
            } else {
                continue
            }
            if best.map({ cost(of: room) < cost(of: $0) }) ?? true { best = room }
        }
        return best
    }

    private func cost(of room: Room) -> (Int, Int, Int, Int, Int) {
        let highest: Int = room.victims.map { store.priority(of: $0) }.max() ?? .min
        return (room.jobs, room.isSlow ? 1 : 0, room.victims.count, highest, room.position)
    }

    /// A sidecar yields if its partner does. A one-off command's claims bind no data to it.
    private func yields(_ candidate: SwarmTask, to other: SwarmTask, _ priority: Int) -> Bool {
        let task: SwarmTask = store.main(of: candidate)
        let isJob: Bool = task.jobIteration != nil
        return task.ownPriority < min(priority, 0) && task.serviceID != other.serviceID
            && (task.volumeClaims == nil || task.options.runOf != nil)
            && TaskPriority.protection(task.spec, task.options, isJob: isJob) == nil
            && (isJob || task.sidecars?.contains { $0.hasLocalVolume && $0.writesStorage } != true)
    }

    /// The task has been told to stop.
    mutating func update(_ task: SwarmTask, at position: Int) {
        candidates[position] = candidates[position]?.map { $0.id == task.id ? task : $0 }
    }
}

extension SwarmTask {
    /// A global task can run nowhere else. Sparing the small tasks first leaves few victims. Of equal ones, the newest
    /// loses the least work.
    fileprivate func sparingOrder(in store: ObjectStore) -> (Int, Int, Int64, Int64, Timestamp, ObjectID) {
        let isGlobal: Bool = store.services[store.main(of: self).serviceID ?? ""]?.spec.isGlobal == true
        return (
            -store.priority(of: self), isGlobal ? 0 : 1, bookedResources?.memoryBytes ?? 0,
            bookedResources?.nanoCPUs ?? 0, createdAt, id
        )
    }
}
