import Store
import SwarmCore
import SwarmModel

/// Why a waiting task goes before others, apart from its priority.
package enum Precedence: Int, Comparable {
    /// Before the queue: it takes over the room that its slot had.
    case keepsRoom
    /// First in its priority: the second task of a slot in a start-first update, and a small global task.
    case firstInPriority
    /// First in its stack's turn: it has one possible node.
    case firstInStack
    case ordinary

    package static func < (left: Precedence, right: Precedence) -> Bool { left.rawValue < right.rawValue }
}

/// Finds each task's ``Precedence`` from the room that it gains, so that no option buys a place in the queue.
struct PrecedenceRule {
    private let store: ObjectStore
    /// By node and stack: what global services reserve there, with the waiting tasks that have been let ahead.
    private var globalRoom: [ObjectID: [String: Room]] = [:]

    private struct Room {
        var nanoCPUs: Double = 0
        var memoryBytes: Double = 0

        mutating func add(_ task: SwarmTask) {
            nanoCPUs += Double(task.bookedResources?.nanoCPUs ?? 0)
            memoryBytes += Double(task.bookedResources?.memoryBytes ?? 0)
        }
    }

    init(_ store: ObjectStore) { self.store = store }

    /// `isBound` says that the task has a sticky slot or data on a node. Ask for the oldest task first.
    mutating func precedence(of task: SwarmTask) -> (precedence: Precedence, isBound: Bool) {
        let isBound: Bool =
            task.options.placementSticky || task.volumeNode != nil || TaskVolumes(of: task, in: store)?.owner != nil
        let plain: Precedence = isBound || task.nodeID != nil ? .firstInStack : .ordinary
        let main: SwarmTask = store.main(of: task)
        guard main.jobIteration == nil else { return (plain, isBound) }
        if isBound || task.startAfter != nil || task.replacement != nil, !isPreemptible(main), hadRoom(task) {
            let takesMore: Bool = task.isReplacing && !task.isStandby && task.replacement?.reason == .update
            return (takesMore ? .firstInPriority : .keepsRoom, isBound)
        }
        return (admitsGlobal(task) ? .firstInPriority : plain, isBound)
    }

    private func isPreemptible(_ task: SwarmTask) -> Bool {
        task.ownPriority < 0 && TaskPriority.protection(task.spec, task.options, isJob: false) == nil
            && TaskVolumes(of: task, in: store)?.owner == nil
    }

    /// Whether the slot's last task had as much as this one needs.
    private func hadRoom(_ task: SwarmTask) -> Bool {
        guard task.reservesRoom, task.serviceID != nil else { return true }
        let placed: [SwarmTask] = store.lookups.placement.tasks(inSlotOf: task).compactMap { store.tasks[$0] }.filter {
            // A global task has its node from the start, and may have been shut down while it waited.
            $0.nodeID != nil && $0.status.state >= .assigned && $0.isCanary != true && $0.partnerID == task.partnerID
                && ($0.status.state != .shutdown || $0.runningSince != nil)
        }
        // So short a history does not keep that task.
        return placed.max { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }.map { !task.reservesMore(than: $0) }
            ?? (0...1).contains(store.cluster?.taskHistoryLimit ?? 5)
    }

    /// A stack's global services go first for up to half of a node. More would be a way round the shares.
    private mutating func admitsGlobal(_ task: SwarmTask) -> Bool {
        guard isGlobal(task), !task.reservesDevices, let node = store.nodes[task.nodeID ?? ""] else { return false }
        if globalRoom[node.id] == nil {
            var held: [String: Room] = [:]
            store.forEachTask(onNode: node.id) {
                if $0.takesRoom, isGlobal($0) { held[$0.stack, default: Room()].add($0) }
            }
            globalRoom[node.id] = held
        }
        var room: Room = globalRoom[node.id]?[task.stack] ?? Room()
        room.add(task)
        let offered: Resources = node.description.resources
        guard room.nanoCPUs * 2 <= Double(offered.nanoCPUs ?? 0),
            room.memoryBytes * 2 <= Double(offered.memoryBytes ?? 0)
        else { return false }
        globalRoom[node.id]?[task.stack] = room
        return true
    }

    private func isGlobal(_ task: SwarmTask) -> Bool {
        task.nodeID != nil && store.services[store.main(of: task).serviceID ?? ""]?.spec.mode.global != nil
    }
}
