import Diagnostics
import Ports
import Reports
import SwarmCore
import SwarmModel
import SwarmNode

/// Fetches tasks' health results and last log lines from their nodes.
enum TaskEvidenceCall {
    private static let call = NodeCall<AnyManager, Request, TaskEvidence>("nodes.explain.task")
    private static let timeout: Duration = .seconds(3)
    /// Holds the most lines that can be asked for, at the 16 KiB that a log record can have.
    private static let maximumLogBytes = 2 << 20

    private struct Request: Codable, Sendable {
        var task: ObjectID
        var lines: Int
    }

    @NodeLoop static func addCalls(to calls: ClusterCallServer, _ driver: NodeDriver, _ runtime: any NodeRuntime) {
        calls.on(call) { [weak driver] request, _ throws(SwarmError) in
            guard let container = await driver?.machine?.agent.containerID(ofTask: request.task) else {
                throw SwarmError(.notFound, "task \(request.task) has no container on this node")
            }
            return try await read(container, request, from: runtime)
        }
    }

    /// Asks the nodes at the same time, and returns a result for each task's ID.
    static func collect(
        _ wanted: [Explanation.Output], lines: Int, _ calls: NodeCalls
    ) async -> [ObjectID: Result<TaskEvidence, SwarmError>] {
        await withTaskGroup(of: (ObjectID, Result<TaskEvidence, SwarmError>).self) { group in
            for output in wanted {
                let request = Request(task: output.taskID, lines: lines)
                group.addTask { (request.task, await calls.call(call, on: output.nodeID, request, timeout: timeout)) }
            }
            var results: [ObjectID: Result<TaskEvidence, SwarmError>] = [:]
            for await (task, result) in group { results[task] = result }
            return results
        }
    }

    private static func read(
        _ container: String, _ request: Request, from runtime: any NodeRuntime
    ) async throws(SwarmError) -> TaskEvidence {
        let info = try await runtime.inspect(container)
        let lines = min(max(request.lines, 0), Explanation.logLines.maximum)
        var evidence = TaskEvidence()
        evidence.isOutOfMemory = info.oomKilled
        evidence.health = info.healthChecks.map {
            Explanation.HealthResult(time: $0.end, exitCode: $0.exitCode, output: $0.output)
        }
        var options = LogOptions()
        options.tail = lines
        do throws(SwarmError) {
            let piece = try await runtime.readLog(
                container, ofTask: request.task, options, from: .beginning, bytesMax: maximumLogBytes)
            evidence.logs = piece.lines.map {
                Explanation.LogEntry(
                    time: $0.time, stream: $0.stream == .stderr ? "stderr" : "stdout",
                    text: String(decoding: $0.text, as: UTF8.self))
            }
        } catch { evidence.logError = error.description }
        return evidence.limited(toLines: lines)
    }
}
