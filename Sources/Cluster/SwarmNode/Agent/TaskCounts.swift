package import SwarmModel

/// What has happened to this node's tasks, by service. It is for metrics and decides nothing.
///
/// A service is counted for as long as the node has one of its tasks, those in its history included.
package struct TaskCounts: Sendable {
    package struct Entry: Sendable, Equatable {
        package var serviceName: String
        package var stack: String?
        package var starts = 0
        /// Starts of tasks that replace one that ended by itself or was lost with its node.
        package var restarts = 0
        /// Tasks that failed or were rejected.
        package var failures = 0
        package var outOfMemoryKills = 0
        fileprivate var tasks: Set<ObjectID> = []
    }

    package private(set) var services: [ObjectID: Entry] = [:]

    /// A task's first status is not counted: after a restart of the daemon it repeats what happened before.
    mutating func statusChanged(of task: SwarmTask?, from old: TaskState?, to new: TaskState) {
        update(task) { entry in
            if old?.isTerminal == false, new == .failed || new == .rejected { entry.failures += 1 }
        }
    }

    mutating func started(_ task: SwarmTask?) {
        update(task) { entry in
            entry.starts += 1
            if task?.startAfter != nil { entry.restarts += 1 }
        }
    }

    mutating func ranOutOfMemory(_ task: SwarmTask?) { update(task) { $0.outOfMemoryKills += 1 } }

    mutating func removed(_ task: SwarmTask?) {
        guard let task, let service = task.serviceID else { return }
        services[service]?.tasks.remove(task.id)
        if services[service]?.tasks.isEmpty == true { services[service] = nil }
    }

    private mutating func update(_ task: SwarmTask?, _ change: (inout Entry) -> Void) {
        guard let task, let service = task.serviceID else { return }
        var entry =
            services.removeValue(forKey: service)
            ?? Entry(serviceName: task.serviceName ?? service, stack: task.serviceLabels?[StackLabel.namespace])
        entry.tasks.insert(task.id)
        change(&entry)
        services[service] = entry
    }
}
