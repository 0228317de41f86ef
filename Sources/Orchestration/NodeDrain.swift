import Store
import SwarmCore
import SwarmModel

/// Decides whether a task on a drained node keeps running until its replacement serves.
enum NodeDrain {
    /// The task stops after this time, whatever has become of its replacement.
    static let replacementTimeout: Duration = .seconds(120)

    /// Whether a slot of the service may run two tasks for a moment.
    static func allowsOverlap(_ service: Service, leaving task: SwarmTask) -> Bool {
        guard service.spec.mode.replicated != nil, !service.spec.options.placementSticky else { return false }
        let templates: [TaskSpec] = [task.spec, service.spec.taskTemplate]
        let isStateful: Bool = templates.contains(where: isStateful)
        let isSingle: Bool = service.spec.replicas == 1
        if isStateful && isSingle { return false }
        if service.spec.update.isStartFirst { return true }
        let isLimited: Bool = !task.hostModePorts.isEmpty || templates.contains { $0.maxReplicasPerNode > 0 }
        // A single replica without a published port may be a scheduler or a consumer that must be the only one.
        let isPublished: Bool = service.endpoint.ports?.isEmpty == false
        return !isStateful && !isLimited && (isPublished || !isSingle)
    }

    /// Whether the task can write to storage that outlives it, or takes its identity from its slot.
    private static func isStateful(_ template: TaskSpec) -> Bool {
        guard let container = template.containerSpec else { return false }
        let writes: Bool = (container.mounts ?? []).contains { mount in
            mount.readOnly != true && mount.type != "tmpfs" && mount.type != "image"
        }
        return writes || ((container.env ?? []) + [container.hostname ?? ""]).contains { $0.contains(".Task.Slot") }
    }
}

extension Workspace {
    /// Starts or follows the replacement of a task that has to leave its node. Returns false if the task must stop now.
    ///
    /// A move that has begun is finished even if the node becomes active again, so that the slot ends with one task.
    mutating func replaceBeforeEvicting(_ task: SwarmTask, in slot: Slot, of service: Service) -> Bool {
        guard let node = store.nodes[task.nodeID ?? ""], !node.cannotStop(task), task.desiredState == .running,
            task.status.state == .running, !task.status.isWithdrawn, task.status.isNotReady != true,
            NodeDrain.allowsOverlap(service, leaving: task)
        else { return false }
        let deadline: Timestamp = min(
            task.evictionDeadline ?? now + NodeDrain.replacementTimeout, now + NodeDrain.replacementTimeout)
        let successors: [SwarmTask] = slot.current.filter { $0.id != task.id && $0.createdAt >= task.createdAt }
        // Without a node or an address for the replacement, waiting would only delay the drain.
        let isStuck: Bool = successors.contains { $0.status.state < .assigned && $0.status.err != nil }
        guard deadline > now, !isStuck, !successors.contains(where: \.isRoutedEverywhere) else { return false }
        if successors.isEmpty {
            var startAfter: Timestamp?
            if task.evictionDeadline != nil, let failed = slot.newest, failed.id != task.id {
                guard RestartDecision.shouldRestart(failed, in: slot, spec: service.spec) else { return false }
                startAfter = now + service.spec.taskTemplate.restartDelay
            }
            var successor: SwarmTask = createTask(
                of: service, in: slot.key, desired: startAfter == nil ? .running : .ready, startAfter: startAfter)
            if !task.sharedNetworks.isEmpty { successor.awaitsRouting = true }
            draft.put(.task(successor))
        }
        var leaving: SwarmTask = store.tasks[task.id] ?? task
        leaving.evictionDeadline = deadline
        draft.put(.task(leaving))
        revisit(at: deadline)
        return true
    }
}
