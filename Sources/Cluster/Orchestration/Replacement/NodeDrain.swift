import Store
import SwarmCore
import SwarmModel

/// Decides how a task on a drained node is replaced.
enum NodeDrain {
    /// The task asks to stop after this time, whatever has become of its replacement.
    static let replacementTimeout: Duration = .seconds(120)

    /// From then on, a task that is still kept on its node is a problem.
    static func deadline(of task: SwarmTask, on node: Node?) -> Timestamp? {
        task.evictionDeadline ?? node.map { $0.updatedAt + replacementTimeout }
    }

    /// Whether a slot of the service may run two tasks for a moment.
    static func allowsOverlap(_ service: Service, leaving task: SwarmTask) -> Bool {
        let options: [ServiceOptions] = [task.options, service.spec.options]
        if options.contains(where: { $0.hasPrimaryProbe || $0.fenceAfter != nil }) { return false }
        if task.sidecars?.contains(where: \.writesStorage) == true { return false }
        let templates: [TaskSpec] = [task.spec, service.spec.taskTemplate]
        let storage: [WritableStorage] = task.writableStorage + service.spec.writableStorage
        let (hasIdentity, isSingle): (Bool, Bool) = (templates.contains(where: usesSlot), service.spec.replicas == 1)
        // Updates overlap on one node, where file locks hold. A drain would overlap on two.
        if isSingle, hasIdentity || storage.contains(where: { $0.kind != .persistedFile }) { return false }
        if service.spec.startsFirst { return true }
        let isLimited: Bool = !task.hostModePorts.isEmpty || templates.contains { $0.maxReplicasPerNode > 0 }
        // A single replica without a published port may be a scheduler or a consumer that must be the only one.
        let isPublished: Bool = service.endpoint.ports?.isEmpty == false
        return storage.isEmpty && !hasIdentity && !isLimited && (isPublished || !isSingle)
    }

    private static func usesSlot(_ template: TaskSpec) -> Bool {
        guard let container = template.containerSpec else { return false }
        return ((container.env ?? []) + [container.hostname ?? ""]).contains { $0.contains(".Task.Slot") }
    }
}

extension Workspace {
    /// Makes sure that a task that has to leave its node has a successor. Returns false if its stop comes first.
    ///
    /// If the node becomes active again, a start-first replacement that has a node is finished, and no other begins.
    mutating func replaceBeforeEvicting(_ task: SwarmTask, in slot: Slot, of service: Service) -> Bool {
        if !mustLeaveNode(task), !slot.tasks.contains(where: { $0.isReplacing && $0.replacement?.reason == .drain }) {
            var staying: SwarmTask = task
            staying.evictionDeadline = nil
            draft.put(.task(staying))
            return true
        }
        let limit: Timestamp = now + NodeDrain.replacementTimeout
        let deadline: Timestamp = min(task.evictionDeadline ?? limit, limit)
        guard !service.spec.isGlobal, store.nodes[task.nodeID ?? ""]?.cannotStop(task) == false, task.isServing,
            deadline > now
        else { return false }
        if slot.current.count == 1 {
            let overlaps: Bool =
                !service.spec.options.placementSticky && NodeDrain.allowsOverlap(service, leaving: task)
                && !handsOverFiles(slot, of: service)
            guard overlaps || !awaitsUnplacedSlot(task, for: .drain, of: service) else { return false }
            var startAfter: Timestamp?
            if task.evictionDeadline != nil, let failed = slot.newest, failed.replacement?.outcome == .failed {
                guard RestartDecision.shouldRestart(failed, in: slot, spec: service.spec) else { return false }
                startAfter = now + service.spec.taskTemplate.restartDelay
            }
            let replacement = TaskReplacement(
                .drain, overlaps ? .startFirst : .stopFirst, of: task.id, deadline: deadline)
            startReplacement(replacement, in: slot.key, of: service, startAfter: startAfter)
        }
        var leaving: SwarmTask = store.tasks[task.id] ?? task
        leaving.evictionDeadline = deadline
        draft.put(.task(leaving))
        revisit(at: deadline)
        return true
    }
}
