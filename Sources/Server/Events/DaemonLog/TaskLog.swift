import SwarmCore
import SwarmModel

/// The log entries for tasks that fail or cannot be scheduled.
enum TaskLog {
    static func entries(from old: TaskStatus, to task: SwarmTask, hostname: (ObjectID) -> String?) -> [LogEntry] {
        guard let (event, message) = event(from: old, to: task), !task.isAttachment else { return [] }
        var fields = ["task.id": task.id, "task.name": task.displayName]
        fields["service.name"] = task.serviceName ?? task.serviceID
        (fields["node.id"], fields["node.name"]) = (task.nodeID, task.nodeID.flatMap(hostname))
        fields["error"] = task.status.err.map { Redaction.error($0, of: [task.spec]) }
        if let code = task.status.containerStatus?.exitCode, code != 0 { fields["exit_code"] = "\(code)" }
        return [LogEntry(.warning, event: event, message, fields)]
    }

    private static func event(from old: TaskStatus, to task: SwarmTask) -> (name: String, message: String)? {
        let status = task.status
        if status.state < .assigned {
            guard status.err != nil, status.err != old.err, task.desiredState <= .complete else { return nil }
            return ("task.pending", "task cannot be scheduled")
        }
        guard status.state != old.state else { return nil }
        if status.state == .rejected { return ("task.rejected", "task was rejected") }
        guard status.state == .failed else { return nil }
        if status.reason == .unhealthy { return ("task.unhealthy", "task failed its health check") }
        if status.reason == .outOfMemory || status.reason == .nodeOutOfMemory {
            return ("task.oom", "task failed: out of memory")
        }
        return ("task.failed", "task failed")
    }
}
