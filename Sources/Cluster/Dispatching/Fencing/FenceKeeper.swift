package import Store
import SwarmCore
import SwarmModel

/// Gives tasks their ``StorageFence``, and keeps it in line with their service and the swarm's nodes.
///
/// A new leader reads all tasks once. After that it reads only those that a commit concerns.
package struct FenceKeeper: Sendable {
    /// The tasks that have a fence or should have one. It is nil until all tasks have been read.
    private var watched: Set<ObjectID>?
    private var dueTasks: Set<ObjectID> = []
    private var dueServices: Set<ObjectID> = []
    private var haveNodesChanged: Bool = false

    package init() {}

    package var isDue: Bool { watched == nil || haveNodesChanged || !dueTasks.isEmpty || !dueServices.isEmpty }

    package mutating func note(_ commit: Commit) {
        for change in commit.changes {
            switch (change.before, change.after) {
            case (_, .task(let task)?) where Self.hasMounts(task.spec), (.task(let task)?, nil) where task.fence != nil:
                dueTasks.insert(task.id)
            case (.service(let old)?, .service(let new)?):
                if Self.hasMounts(old.spec.taskTemplate), old.spec != new.spec { dueServices.insert(new.id) }
            case (_, .node?), (.node?, nil): if watched?.isEmpty == false { haveNodesChanged = true }
            default: break
            }
        }
    }

    /// Adds fences to the tasks that a plan assigns, so that no node starts one of them before it knows of its fence.
    package static func adding(to plan: [StoreAction], in store: ObjectStore) -> [StoreAction] {
        var roster: WitnessRoster?
        func fenced(_ task: SwarmTask) -> SwarmTask {
            guard task.status.state == .assigned, task.fence == nil, hasMounts(task.spec) else { return task }
            return review(task, in: store, &roster) ?? task
        }
        return plan.map { action in
            switch action {
            case .create(.task(let task)): .create(.task(fenced(task)))
            case .update(.task(let task)): .update(.task(fenced(task)))
            default: action
            }
        }
    }

    package mutating func takeActions(for store: ObjectStore) -> [StoreAction] {
        var due: Set<ObjectID> = haveNodesChanged ? dueTasks.union(watched ?? []) : dueTasks
        if watched == nil { store.tasks.forEach { if Self.hasMounts($0.spec) { due.insert($0.id) } } }
        for service in dueServices { store.forEachTask(ofService: service) { due.insert($0.id) } }
        var kept: Set<ObjectID> = watched ?? []
        self = FenceKeeper()
        var roster: WitnessRoster?
        var actions: [StoreAction] = []
        for id in due.sorted() {
            guard let task = store.tasks[id], let wanted = Self.review(task, in: store, &roster) else {
                kept.remove(id)
                continue
            }
            kept.insert(id)
            if wanted.fence != task.fence || wanted.status != task.status { actions.append(.update(.task(wanted))) }
        }
        watched = kept
        return actions
    }

    private static func hasMounts(_ spec: TaskSpec) -> Bool { spec.containerSpec?.mounts?.isEmpty == false }

    /// Returns the task as it should be, or nil if fences do not concern it.
    private static func review(_ task: SwarmTask, in store: ObjectStore, _ roster: inout WitnessRoster?) -> SwarmTask? {
        guard task.status.state >= .assigned, !task.status.state.isTerminal else { return nil }
        let service: Service? = task.serviceID.flatMap { store.services[$0] }
        let storage: WritableStorage? = service.flatMap { task.storageToFence(under: $0.spec) }
        guard storage != nil || task.fence != nil, let node = task.nodeID.flatMap({ store.nodes[$0] }) else {
            return nil
        }
        var wanted: SwarmTask = task
        let isReady: Bool = node.status.state == "ready"
        if storage == nil, service != nil {
            wanted.fence = task.fence?.lifted
        } else if let storage, isReady, task.desiredState <= .running {
            if roster == nil { roster = WitnessRoster(store) }
            if let terms = roster?.terms(for: task, on: node) {
                wanted.fence =
                    task.fence?.changed(to: terms, given: task.status)
                    ?? StorageFence(storage: storage.description, terms: terms)
            }
        }
        if task.status.reason == .awaitsFence, isReady || wanted.activeFence == nil { wanted.status.setError(nil) }
        return wanted
    }
}
