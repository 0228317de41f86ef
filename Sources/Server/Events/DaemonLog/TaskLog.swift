import SwarmCore
import SwarmModel

/// The log entries for tasks that fail or cannot be scheduled.
enum TaskLog {
    static func entries(from old: TaskStatus, to task: SwarmTask, hostname: (ObjectID) -> String?) -> [LogEntry] {
        guard let (event, message) = event(from: old, to: task), !task.isAttachment else { return [] }
        var fields = ["task.id": task.id, "task.name": task.displayName]
        fields["service.name"] = task.serviceName ?? task.serviceID
        (fields["node.id"], fields["node.name"]) = (task.nodeID, task.nodeID.flatMap(hostname))
        fields["error"] = task.status.err.map { withoutSecrets($0, of: task.spec) }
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

    /// Hides the values of the task's environment, arguments and options in a text that may quote them.
    static func withoutSecrets(_ text: String, of spec: TaskSpec) -> String {
        // A template's error quotes parts of the variable, secret or config, which a search for the whole would miss.
        for start in ["expanding env failed", "failed to expand secret ", "failed to expand config "] {
            guard let range = text.firstRange(of: start) else { continue }
            let end = text[range.upperBound...].firstIndex(of: ":") ?? text.endIndex
            return "\(text[..<end]): \(Redaction.placeholder)"
        }
        // "executable file not found" is useless without the program's name.
        let program = spec.containerSpec?.command?.first ?? spec.containerSpec?.args?.first
        return Redaction.text(text, hiding: Redaction.values(in: spec).filter { $0 != program })
    }
}
