import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// Decides from successive answers when the wait for a move, a backup or a restore ends.
struct VolumeOperationProgress: Sendable {
    /// How long the interrupted services may take to run again.
    static let restartLimit: Duration = .seconds(300)
    /// A program that cannot use its restored data runs for a moment, and so has to be seen running for this long.
    private static let steadyTime: Duration = .seconds(3)

    enum Outcome: Equatable {
        case waiting, done
        case failed(String)
        /// The operation has completed, but these services do not run.
        case notRunning([VolumeStatus.User])
    }

    private var completedAt: Instant?
    private var running: (since: Instant, failures: Int)?

    mutating func observe(_ operation: VolumeOperationStatus, at now: Instant) -> Outcome {
        guard operation.phase != .failed else {
            return .failed("\(operation.subject) failed: \(operation.error ?? "no reason was recorded")".printable)
        }
        guard !operation.isActive else { return .waiting }
        let (since, stopped) = (completedAt ?? now, operation.interrupted.filter { !$0.isRunning })
        completedAt = since
        // A task that lacks another volume waits for its user. Its error may be a moment out of date.
        let needsUser: Bool = stopped.contains { $0.reason == .volumeLost }
        var limit: Duration = needsUser ? .seconds(3) : Self.restartLimit
        if operation.action == .restore, !operation.interrupted.isEmpty {
            let failures: Int = operation.interrupted.reduce(0) { $0 + ($1.failures ?? 0) }
            if !stopped.isEmpty || running?.failures != failures { running = stopped.isEmpty ? (now, failures) : nil }
            if let running, now - running.since < Self.steadyTime, now - since < limit { return .waiting }
            let worst: Int = stopped.compactMap(\.failures).max() ?? 0
            // A service may fail until another one has started.
            let areAllFailing: Bool = stopped.allSatisfy { $0.failures ?? 0 > 0 }
            if areAllFailing { limit = min(limit, worst >= WaitJudge.minimumFailures ? .zero : WaitJudge.timeout) }
        }
        return stopped.isEmpty ? .done : now - since >= limit ? .notRunning(stopped) : .waiting
    }
}

/// Follows an operation, or a batch of restores, until it has ended and its services run again.
enum VolumeOperationWait {
    static func run(_ ids: [ObjectID], volume: String, _ invocation: Invocation) async throws {
        let wait = Wait(invocation)
        var progress = VolumeOperationProgress()
        try await wait.until {
            var all: [VolumeOperationStatus] = []
            for id in ids { all.append(try await invocation.client.volumeOperation(id)) }
            guard var operation = all.first(where: { $0.phase == .failed }) ?? all.first(where: \.isActive) ?? all.first
            else { return nil }
            operation.interrupted = all.flatMap(\.interrupted).withoutRepeats(by: \.name)
            if operation.phase != .failed {
                wait.show(all.map { $0.progressLine(showsBytes: invocation.console.isTerminal) })
            }
            switch progress.observe(operation, at: StackClock.now) {
            case .failed(let message): throw CommandFailure(message)
            case .waiting:
                return Wait.Pending { _ in
                    "Operation continuing in background. Check with `swarmctl volume status \(volume)`. To end it, use "
                        + "`swarmctl volume cancel \(volume)`."
                }
            case .done:
                for each in all { printResult(of: each, invocation) }
                return nil
            case .notRunning(let users):
                for each in all { printResult(of: each, invocation) }
                let lines: [String] = users.map { user in
                    "\(user.name) does not run yet" + (user.error.map { ": \($0.printable)" } ?? "")
                }
                throw await wait.watch.failure(
                    lines.joined(separator: "\n"), about: users.map { .service($0.serviceID) })
            }
        }
    }

    /// With `--quiet`, a backup prints only the snapshot's ID.
    private static func printResult(of operation: VolumeOperationStatus, _ invocation: Invocation) {
        if let warning = operation.warning { invocation.console.complain("Warning: \(warning.printable)") }
        guard invocation.isOn("quiet") else {
            for line in operation.resultLines { invocation.console.print(line.printable) }
            return
        }
        // A replicated database's dump may be under another member's volume.
        let other: String? = operation.action == .verify ? operation.snapshots.values.min() : nil
        if let snapshot = operation.snapshots[invocation.arguments.first ?? ""] ?? other {
            invocation.console.print(snapshot.printable)
        }
    }
}
