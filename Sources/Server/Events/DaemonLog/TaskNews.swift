package import Store
package import SwarmCore
package import SwarmModel
package import SwarmNode

/// A task's new role, the end of its lease, or its preemption: an event of the API and a line of the daemon's log.
package struct TaskNews {
    private let task: SwarmTask
    private let action: String
    private let state: String
    private let level: LogEntry.Level
    private let message: String

    package static func all(in change: StoreChange) -> [TaskNews] {
        guard case .task(let old)? = change.before, case .task(let new)? = change.after,
            old.assignedRole != nil || new.status.roleReport != nil || new.status.storedReason == .fenced
                || new.preemptor != nil
        else { return [] }
        var events: [TaskNews] = []
        func add(
            _ action: String, _ state: String, _ level: LogEntry.Level, _ message: String,
            when holds: (SwarmTask) -> Bool
        ) {
            guard holds(new), !holds(old) else { return }
            events.append(TaskNews(task: new, action: action, state: state, level: level, message: message))
        }
        add("primary", "withdrawn", .info, "task is no longer the primary") { $0.assignedRole != .primary }
        add("primary", "chosen", .info, "task is the primary") { $0.assignedRole == .primary }
        add("primary", "conflict", .warning, "task claims to be the primary too, and gets no traffic") {
            $0.assignedRole == .rival
        }
        add("primary", "hand-over", .info, "primary is asked to hand over") { $0.isHandingOver == true }
        add("primary", "hand-over-failed", .warning, "hand-over failed; the primary keeps serving") {
            $0.status.roleReport?.handOverFailure != nil
        }
        add("fence", "expired", .warning, "task's lease has ended") { $0.status.storedReason == .fenced }
        add("preempt", "started", .info, "task is preempted by one of a higher priority") { $0.preemptor != nil }
        return events
    }

    package func event(at time: Timestamp, hostname: (ObjectID) -> String?) -> SwarmEvent {
        var event = SwarmEvent(
            type: "service", action: action, actorID: task.serviceID ?? "",
            attributes: ["name": task.serviceName ?? "", "state": state, "task": task.displayName, "task.id": task.id],
            scope: "swarm", time: time)
        event.attributes["node"] = task.nodeID.flatMap(hostname) ?? task.nodeID
        event.stack = task.serviceLabels?[StackLabel.namespace]
        return event
    }

    var logEntry: LogEntry {
        let fields: [String: String] = [
            "task.id": task.id, "task.name": task.displayName, "service.name": task.serviceName ?? "",
            "node.id": task.nodeID ?? "",
        ]
        return LogEntry(level, event: "\(action).\(state)", message, fields)
    }
}
