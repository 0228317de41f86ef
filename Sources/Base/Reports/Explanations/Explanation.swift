package import SwarmCore

/// The response of `GET /swarmd/explain/{name}`. Its strings can hold users' text, which is not escaped.
package struct Explanation: Sendable, Equatable, Codable {
    package enum Kind: String, Sendable, Codable, CaseIterable { case service, task, node, stack }
    package enum Status: String, Sendable, Codable { case ok, waiting, problem }

    /// The log lines of a task that a request gets by default, and at most.
    package static let logLines = (standard: 10, maximum: 100)

    package var kind: Kind
    package var id: String
    package var name: String
    package var status: Status
    package var summary: String
    /// The state of a service's verdict.
    package var verdict: String?
    /// The most severe first.
    package var findings: [Finding]

    /// Sorts the findings, and derives the status from them.
    package init(kind: Kind, id: String, name: String, summary: String, findings: [Finding]) {
        (self.kind, self.id, self.name, self.summary) = (kind, id, name, summary)
        self.findings = Finding.Severity.allCases.flatMap { severity in findings.filter { $0.severity == severity } }
        status =
            switch self.findings.first?.severity {
            case .problem: .problem
            case .waiting: .waiting
            case .info, nil: .ok
            }
    }

    /// The problems and waits, and the failure that stopped an update.
    package var essentialFindings: [Finding] {
        // Where the old version serves again, that failure counts as background.
        let hasStopped: Bool = findings.contains { ["rolled-back", "update-paused"].contains($0.reason) }
        let cause: Finding? = hasStopped ? findings.first { $0.topic == "restart" } : nil
        return findings.filter { $0.severity != .info || $0 == cause }
    }

    enum CodingKeys: String, CodingKey {
        case kind = "Kind", id = "ID", name = "Name", status = "Status", summary = "Summary", findings = "Findings"
        case verdict = "Verdict"
    }
}

extension Explanation {
    package struct Finding: Sendable, Equatable, Codable {
        /// A problem needs a change. A wait ends by itself, or with a step that was planned.
        package enum Severity: String, Sendable, Codable, CaseIterable { case problem, waiting, info }

        package var severity: Severity
        package var topic: String
        /// A stable code for scripts.
        package var reason: String
        package var message: String
        package var details: [String] = []
        package var remedies: [String] = []
        /// When the wait ends at the latest.
        package var until: Timestamp?
        package var taskCount = 0
        /// The first few of ``taskCount``, unless the request asked for all.
        package var tasks: [TaskReference] = []
        package var nodeGroups: [NodeGroup] = []
        package var exit: Exit?
        package var output: Output?
        /// In a stack's explanation, the name of the service that the finding is about.
        package var service: String?
        /// The node that the tasks wait for.
        package var nodeID: String?

        package init(_ severity: Severity, topic: String, reason: String, _ message: String) {
            (self.severity, self.topic, self.reason, self.message) = (severity, topic, reason, message)
        }

        enum CodingKeys: String, CodingKey {
            case severity = "Severity", topic = "Topic", reason = "Reason", message = "Message", details = "Details"
            case remedies = "Remedies", until = "Until", taskCount = "TaskCount", tasks = "Tasks"
            case nodeGroups = "NodeGroups", exit = "Exit", output = "Output", service = "Service", nodeID = "NodeID"
        }
    }

    package struct TaskReference: Sendable, Equatable, Codable {
        package var id: String
        package var name: String
        package var node: String?
        package var isCanary: Bool?

        package init(id: String, name: String, node: String?, isCanary: Bool?) {
            (self.id, self.name, self.node, self.isCanary) = (id, name, node, isCanary)
        }

        enum CodingKeys: String, CodingKey { case id = "ID", name = "Name", node = "Node", isCanary = "Canary" }
    }

    /// Nodes that fail the same filters.
    package struct NodeGroup: Sendable, Equatable, Codable {
        package var title: String
        package var count: Int
        /// The first few of ``count``, unless the request asked for all.
        package var nodes: [NodeChecks]

        package init(title: String, count: Int, nodes: [NodeChecks]) {
            (self.title, self.count, self.nodes) = (title, count, nodes)
        }

        enum CodingKeys: String, CodingKey { case title = "Title", count = "Count", nodes = "Nodes" }
    }

    package struct NodeChecks: Sendable, Equatable, Codable {
        package var id: String
        package var name: String
        package var checks: [Check]

        package init(id: String, name: String, checks: [Check]) {
            (self.id, self.name, self.checks) = (id, name, checks)
        }

        enum CodingKeys: String, CodingKey { case id = "ID", name = "Name", checks = "Checks" }
    }

    /// One filter's result on one node.
    package struct Check: Sendable, Equatable, Codable {
        package var filter: String
        package var isPassed: Bool
        package var detail: String
        /// In billionths of a CPU, in bytes, or as a count.
        package var asked: Int64?
        package var free: Int64?

        package init(filter: String, isPassed: Bool, detail: String) {
            (self.filter, self.isPassed, self.detail) = (filter, isPassed, detail)
        }

        enum CodingKeys: String, CodingKey {
            case filter = "Filter", isPassed = "Passed", detail = "Detail", asked = "Asked", free = "Free"
        }
    }

    package struct Exit: Sendable, Equatable, Codable {
        package var code: Int
        /// The signal that the code stands for by convention. A process can also exit with such a code by itself.
        package var signal: String?
        package var isOutOfMemory: Bool

        package init(code: Int, signal: String?, isOutOfMemory: Bool) {
            (self.code, self.signal, self.isOutOfMemory) = (code, signal, isOutOfMemory)
        }

        enum CodingKeys: String, CodingKey { case code = "Code", signal = "Signal", isOutOfMemory = "OutOfMemory" }
    }

    /// What only a task's node has.
    package struct Output: Sendable, Equatable, Codable {
        package var taskID: String
        package var task: String
        package var nodeID: String
        package var node: String
        /// Oldest first, like the log lines.
        package var health: [HealthResult] = []
        package var logs: [LogEntry] = []
        /// Why something is missing.
        package var note: String?

        package init(taskID: String, task: String, nodeID: String, node: String) {
            (self.taskID, self.task, self.nodeID, self.node) = (taskID, task, nodeID, node)
        }

        enum CodingKeys: String, CodingKey {
            case taskID = "TaskID", task = "Task", nodeID = "NodeID", node = "Node", health = "Health", logs = "Logs"
            case note = "Note"
        }
    }

    package struct HealthResult: Sendable, Equatable, Codable {
        package var time: Timestamp
        /// -1 if the check could not run or timed out.
        package var exitCode: Int
        package var output: String

        package init(time: Timestamp, exitCode: Int, output: String) {
            (self.time, self.exitCode, self.output) = (time, exitCode, output)
        }

        enum CodingKeys: String, CodingKey { case time = "Time", exitCode = "ExitCode", output = "Output" }
    }

    package struct LogEntry: Sendable, Equatable, Codable {
        package var time: Timestamp
        package var stream: String
        package var text: String

        package init(time: Timestamp, stream: String, text: String) {
            (self.time, self.stream, self.text) = (time, stream, text)
        }

        enum CodingKeys: String, CodingKey { case time = "Time", stream = "Stream", text = "Text" }
    }
}
