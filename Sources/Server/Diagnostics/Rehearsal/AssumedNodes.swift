import Dispatching
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// What nodes report in a rehearsal: all that they are asked to do succeeds. A node that is not ready reports nothing.
struct AssumedNodes {
    /// Longer than any delay or lease.
    private static let endlessSilence: Duration = .seconds(100 * 365 * 24 * 3600)

    /// The tasks that may have something to report.
    private var changedTasks: Set<ObjectID> = []
    private var changedServices: Set<ObjectID> = []

    init(_ store: ObjectStore) {
        store.tasks.forEach { task in
            let isAtRest: Bool = task.status.state == .running && task.desiredState <= .complete
            if !task.status.state.isTerminal, !isAtRest || task.awaitsRouting == true { changedTasks.insert(task.id) }
        }
    }

    mutating func note(_ commit: Commit) {
        for change in commit.changes {
            guard case .task(let task)? = change.after else { continue }
            changedTasks.insert(task.id)
            if task.status.roleReport != nil, let service = task.serviceID { changedServices.insert(service) }
        }
    }

    /// The next state of each task, and the results of the present steps of volumes' operations.
    mutating func reports(_ store: ObjectStore, at now: Timestamp) -> [StoreAction] {
        let tasks: [SwarmTask] = exchange(&changedTasks, with: []).sorted().compactMap { store.tasks[$0] }
        var updates: [(taskID: ObjectID, status: TaskStatus)] = tasks.compactMap { task in
            Self.nextStatus(of: task, in: store, at: now).map { (task.id, $0) }
        }
        let reporting: Set<ObjectID> = Set(updates.map(\.taskID))
        for service in exchange(&changedServices, with: []).sorted() {
            guard let elected = Self.election(in: service, store), !reporting.contains(elected.id) else { continue }
            var status: TaskStatus = elected.status
            status.roleReport = RoleReport()
            updates.append((elected.id, status))
        }
        let changing: Set<ObjectID> = Set(updates.map(\.taskID))
        let routed: [StoreAction] = tasks.filter { $0.awaitsRouting == true && !changing.contains($0.id) }.map {
            var task: SwarmTask = $0
            task.awaitsRouting = nil
            return .update(.task(task))
        }
        return StatusUpdate.statusActions(store, updates: updates, at: now) + routed + Self.volumeWork(in: store)
    }

    /// The node as the leader has it once every `reschedule.after` has passed.
    static func lost(_ node: Node) -> Node {
        var lost: Node = node
        lost.status.state = "down"
        lost.status.expiredDelay = endlessSilence.wholeNanoseconds
        return lost
    }

    /// Ends the fenced tasks of a node that does not return.
    static func expiredLeases(on node: ObjectID, in store: ObjectStore, at now: Timestamp) -> [StoreAction] {
        let start: Instant = Instant(nanoseconds: 0)
        let end: Instant = start + endlessSilence
        var quiet: [ObjectID: Duration] = [:]
        store.nodes.forEach { if $0.status.state == "ready" { quiet[$0.id] = endlessSilence } }
        let inquiry = Inquiry(sentAt: end, quiet: quiet)
        return LeaseLedger(at: start).expire(on: node, lastHeard: nil, inquiry: inquiry, store, at: end, time: now)
            .actions
    }

    private static func nextStatus(of task: SwarmTask, in store: ObjectStore, at now: Timestamp) -> TaskStatus? {
        let state: TaskState = task.status.state
        guard state >= .assigned, !state.isTerminal, store.nodes[task.nodeID ?? ""]?.status.state == "ready" else {
            return nil
        }
        if task.desiredState >= .shutdown { return TaskStatus(timestamp: now, state: .shutdown) }
        if task.desiredState == .ready || task.isStandby || task.volumeWait == .arriving {
            return state < .ready ? TaskStatus(timestamp: now, state: .ready) : nil
        }
        guard state == .running else {
            var status: TaskStatus = TaskStatus(timestamp: now, state: .running)
            if task.options.hasPrimaryProbe { status.roleReport = Self.replica }
            return status
        }
        if task.desiredState == .complete { return TaskStatus(timestamp: now, state: .complete) }
        guard task.isHandingOver == true, task.status.claimsPrimary else { return nil }
        var status: TaskStatus = task.status
        status.roleReport = Self.replica
        return status
    }

    private static var replica: RoleReport { RoleReport(probeFailure: "it is a replica") }

    /// The member that becomes the primary of a service that has none.
    private static func election(in service: ObjectID, _ store: ObjectStore) -> SwarmTask? {
        let members: [SwarmTask] = store.tasks(ofService: service).filter {
            $0.isServing && $0.status.roleReport != nil && store.nodes[$0.nodeID ?? ""]?.status.state == "ready"
        }
        guard !members.contains(where: \.status.claimsPrimary) else { return nil }
        let others: [SwarmTask] = members.filter { $0.isHandingOver != true }
        return others.first { $0.role == .replica } ?? others.first
    }

    private static func volumeWork(in store: ObjectStore) -> [StoreAction] {
        var draft: StoreDraft = StoreDraft(store, maximumActions: .max)
        let awaited: Set<ObjectID> = VolumeDispatch(store).awaitedNodes
        for node in awaited.sorted() {
            for var volume in store.volumes.owned(by: node) where volume.hasData && !volume.isMissing {
                volume.origin = nil
                draft.put(volume)
            }
        }
        for var operation in store.volumes.activeOperations where operation.phase != .stopping {
            if operation.result == nil, awaited.contains(operation.node) { operation.result = VolumeStepResult() }
            draft.put(operation)
        }
        return draft.actions
    }
}
