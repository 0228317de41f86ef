import SwarmModel

/// The last status of a task.
struct TaskEnd: Sendable, Equatable {
    static let shutdown: TaskEnd = TaskEnd(.shutdown, "shutdown")

    let state: TaskState
    let message: String
    let error: String?
    let reason: StatusReason?

    init(_ state: TaskState, _ message: String, error: String? = nil, _ reason: StatusReason? = nil) {
        (self.state, self.message, self.error, self.reason) = (state, message, error, reason)
    }

    /// `unhealthyOutput` is that of the health check for which the process was stopped.
    init(exitCode code: Int, oomKilled: Bool, cause: StatusReason?, unhealthyOutput: String?, isWanted: Bool) {
        if let output = unhealthyOutput {
            // Docker's words begin and end it, which scripts look for; what the check said stands between them.
            let said: String = output.prefix(200).split(whereSeparator: \.isWhitespace).joined(separator: " ")
            let detail: String = said.isEmpty ? "" : said + ": "
            let text: String = "task: non-zero exit (\(code)): \(detail)dockerexec: unhealthy container"
            self.init(.failed, "started", error: text, .unhealthy)
        } else if !isWanted {
            self = .shutdown
        } else if cause == .fenced {
            self.init(.failed, "started", error: "fenced: its node could not renew the lease", .fenced)
        } else if code == 0 {
            self.init(.complete, "finished")
        } else {
            let detail: String =
                cause == .filledDisk ? ": it was filling the node's disk" : oomKilled ? ": out of memory" : ""
            let text: String = "task: non-zero exit (\(code))" + detail
            self.init(.failed, "started", error: text, cause ?? (oomKilled ? .outOfMemory : .exited))
        }
    }
}
