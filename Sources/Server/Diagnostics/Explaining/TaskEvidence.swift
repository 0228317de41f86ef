package import Reports
package import SwarmCore

/// What a task's node has beyond the store. Nodes send it to managers, so its property names are part of the protocol.
package struct TaskEvidence: Sendable, Equatable, Codable {
    package static let maximumHealthResults = 3
    /// Of a log line, and of a health check's output.
    package static let maximumTextBytes = 1000
    /// The tasks whose nodes are asked for one explanation.
    package static let maximumTasks = 8

    package var isOutOfMemory = false
    package var health: [Explanation.HealthResult] = []
    package var logs: [Explanation.LogEntry] = []
    /// Why the log cannot be read.
    package var logError: String?

    package init() {}

    /// The latest results and lines, each cut to its limit. The manager applies this too: a node's response is input.
    package func limited(toLines count: Int) -> TaskEvidence {
        var copy = self
        copy.health = health.suffix(Self.maximumHealthResults).map {
            Explanation.HealthResult(time: $0.time, exitCode: $0.exitCode, output: Self.cut($0.output))
        }
        copy.logs = logs.suffix(count).map {
            Explanation.LogEntry(
                time: $0.time, stream: $0.stream == "stderr" ? "stderr" : "stdout", text: Self.cut($0.text))
        }
        copy.logError = logError.map(Self.cut)
        return copy
    }

    private static func cut(_ text: String) -> String {
        guard text.utf8.count > maximumTextBytes else { return text }
        var size = 0
        let kept = text.unicodeScalars.prefix { scalar in
            size += scalar.utf8.count
            return size <= maximumTextBytes - 3
        }
        return String(String.UnicodeScalarView(kept)) + "..."
    }
}

extension Explanation {
    /// The tasks whose nodes are to be asked, those of the most severe findings first.
    package var wantedOutput: [Output] {
        Array(findings.compactMap(\.output).filter { $0.note == nil }.prefix(TaskEvidence.maximumTasks))
    }

    /// Adds the nodes' responses, by task ID, and says what is missing and why.
    package mutating func add(_ responses: [String: Result<TaskEvidence, SwarmError>], lines: Int) {
        for index in findings.indices {
            guard var output = findings[index].output, output.note == nil else { continue }
            switch responses[output.taskID] {
            case .success(let response):
                let evidence = response.limited(toLines: lines)
                (output.health, output.logs) = (evidence.health, evidence.logs)
                output.note = evidence.logError.map { "No log lines: \($0)." }
                if output.logs.isEmpty, output.note == nil { output.note = "The task has written no log lines." }
                if !output.health.isEmpty { findings[index].details.removeAll { $0.hasPrefix(TaskEnding.healthQuote) } }
                // The store lacks this for a container that ended while its daemon was not running.
                if evidence.isOutOfMemory, findings[index].exit?.isOutOfMemory == false {
                    findings[index].exit?.isOutOfMemory = true
                    findings[index].details.append("Its node reports that the container ran out of memory.")
                }
            case .failure(let error): output.note = "No log lines or health output: " + Self.cause(error, output)
            case nil: output.note = "For its output, run `swarmctl explain \(output.taskID)`."
            }
            findings[index].output = output
        }
    }

    package mutating func removeOutput() { for index in findings.indices { findings[index].output = nil } }

    private static func cause(_ error: SwarmError, _ output: Output) -> String {
        switch error.code {
        case .notFound: "the container is no longer on node \(output.node)."
        case .deadlineExceeded: "node \(output.node) did not respond in time."
        case .unavailable: "node \(output.node) cannot be reached."
        default: "node \(output.node) returned an error: \(error)."
        }
    }
}
