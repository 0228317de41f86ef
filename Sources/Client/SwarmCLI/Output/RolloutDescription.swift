import SwarmCore
import SwarmModel

/// A service's canary and injected faults, in the layout of `service inspect --pretty`.
enum RolloutDescription {
    private static let maximumNamedNodes: Int = 10

    static func lines(_ report: RolloutReport, now: Timestamp) -> [String] {
        var lines: [String] = []
        if let canary = report.canary {
            let end: String = canary.stepEndsAt.map { ", ends in \(Age.text(max($0 - now, .zero)))" } ?? ""
            lines.append("Canary:")
            if !canary.steps.isEmpty {
                lines.append(
                    " Step:\t\t\(canary.step) of \(canary.steps.count) (\(canary.steps.joined(separator: ",")))")
            }
            lines += [
                " State:\t\t\(canary.state)\(end)", " Share:\t\t\(canary.share)",
                " Tasks:\t\t\(canary.canaryTasks) canary, \(canary.stableTasks) stable",
                " Measured:\t\(measured(canary))",
            ]
        }
        if let end = report.faultsEndAt {
            let state: String =
                report.faultsHaveEnded == true
                ? "ended \(Age.text(max(now - end, .zero))) ago" : "end in \(Age.text(max(end - now, .zero)))"
            lines.append("Faults:\t\t\(state) (\(end.descriptionInSeconds))")
        }
        return lines
    }

    static func measured(_ canary: CanaryReport) -> String {
        let total: UInt64 = canary.canaryConnections &+ canary.stableConnections
        let text: String =
            canary.measuredShare.map { "\($0) of new connections (\(canary.canaryConnections) of \(total))" }
            ?? "no connection was measured"
        guard !canary.unansweredNodes.isEmpty else { return text }
        var names: [String] = Array(canary.unansweredNodes.prefix(maximumNamedNodes))
        if canary.unansweredNodes.count > names.count {
            names.append("and \(canary.unansweredNodes.count - names.count) more")
        }
        return "\(text); no answer from \(names.joined(separator: ", "))"
    }
}

extension Timestamp {
    fileprivate var descriptionInSeconds: String { Timestamp(nanoseconds: nanoseconds - fraction).description }
}
