import Compose
import SwarmCore
import SwarmModel

/// Draws the progress of one service as Docker's client does. It decides nothing.
enum TaskBars {
    /// Above this many tasks, only the header is shown.
    private static let maximumBars: Int = 20
    private static let barLength: Int = 9
    private static let ranks: [TaskState: Int] = [
        .new: 1, .pending: 2, .assigned: 3, .accepted: 4, .preparing: 5, .ready: 6, .starting: 7, .running: barLength,
    ]

    /// `state` is nil until the service is in place.
    static func lines(_ seen: ServiceProgress, _ state: Settling.State?, name: String, nodes: [Node]) -> [ProgressLine]
    {
        let (spec, status) = (seen.service.spec, seen.service.updateStatus)
        if let canary = seen.canary { return seen.isHeld ? [] : [ProgressLine("overall", canary)] }
        if spec.isScheduledJob { return [ProgressLine("verify", "job scheduled")] }
        guard !spec.isJob else {
            let open: Int = max(seen.running, seen.wanted - seen.completed)
            return [
                ProgressLine("overall", "job progress: \(seen.completed) out of \(seen.wanted) complete"),
                ProgressLine("active", "active tasks: \(seen.running) out of \(open) tasks"),
            ] + (seen.isCompleted ? [ProgressLine("verify", "job complete")] : [])
        }
        var lines: [ProgressLine] = []
        if let status, let message = status.message, status.isInProgress {
            if status.isRollback { lines.append(ProgressLine("rollback", "rollback: \(message)")) }
            if status.reason == .releaseCommandRunning { return [ProgressLine("release", message)] }
        }
        let count: String =
            spec.isGlobal && seen.wanted == 0
            ? "waiting for new tasks" : "\(min(seen.running, seen.wanted)) out of \(seen.wanted) tasks"
        let direction: String = status?.isRollback == true ? "rolling back update: " : ""
        lines.append(ProgressLine("overall", "overall progress: \(direction)\(count)"))
        if seen.wanted <= maximumBars { lines += bars(seen, nodes) }
        return lines + [ProgressLine("verify", state.map { "verify: " + verification(seen, $0, name: name) } ?? "")]
    }

    private static func verification(_ seen: ServiceProgress, _ state: Settling.State, name: String) -> String {
        if case .monitoring(let left) = state {
            let seconds: Int64 = left.wholeNanoseconds.saturatingAdd(999_999_999) / 1_000_000_000
            return "Waiting \(seconds) seconds to verify that tasks are stable..."
        }
        if state == .checking, let text = seen.failedCheck { return text }
        if let verdict = seen.verdict,
            state == .awaitingClients || verdict.concernsClients && ![.healthy, .running].contains(verdict.state)
        {
            let detail: String? = state == .over ? nil : verdict.message
            return "Service is \(verdict.state.rawValue)" + (detail.map { ": " + $0 } ?? "")
        }
        return seen.isCompleted ? "Service \(seen.service.id) completed" : "Service \(name) converged"
    }

    private static func bars(_ seen: ServiceProgress, _ nodes: [Node]) -> [ProgressLine] {
        func isActive(_ tasks: [SwarmTask]) -> Bool { tasks.contains { $0.desiredState <= .running } }
        // Slots need not be 1...n, because the tasks of lower slots may have been moved away.
        let places: [[SwarmTask]] = Dictionary(grouping: seen.tasks, by: \.place)
            .sorted { ($0.key.count, $0.key) < ($1.key.count, $1.key) }.map(\.value)
        let shown: [[SwarmTask]] = places.filter(isActive) + places.filter { !isActive($0) }
        guard !seen.service.spec.isGlobal else {
            return nodes.sorted { $0.id < $1.id }.compactMap { node in
                shown.prefix(seen.wanted).first { $0.first?.nodeID == node.id }
                    .map { ProgressLine(node.id, "\(node.description.hostname ?? node.id): \(bar($0))") }
            }
        }
        return (0..<seen.wanted).map { index in
            let label: String = "\(String(index + 1).leftPadded(String(seen.wanted).count))/\(seen.wanted)"
            return ProgressLine(label, "\(label): " + (index < shown.count ? bar(shown[index]) : ""))
        }
    }

    private static func bar(_ tasks: [SwarmTask]) -> String {
        let newestFirst: [SwarmTask] = tasks.sorted { ($0.createdAt, $0.id) > ($1.createdAt, $1.id) }
        let state: TaskState = (newestFirst.first { $0.desiredState <= .running } ?? newestFirst[0]).status.state
        // The reason why the task before has failed stays visible until the new one runs.
        let error: String = newestFirst.first { !($0.status.err ?? "").isEmpty }?.shownError ?? ""
        guard let rank = ranks[state], error.isEmpty || state == .running else {
            return error.replacing("\n", with: " ").ellipsis(ProgressLine.errorColumns)
        }
        return state.name.padded(10) + "[" + (String(repeating: "=", count: rank) + ">").padded(barLength + 1) + "]"
    }
}
