package import SwarmCore
package import SwarmModel

/// The steps between a task's withdrawal on its own node and its stop signal: the other nodes' confirmation,
/// `drain.min`, open connections and the pre-stop command. Each step has a time limit.
package struct TaskDrain: Sendable, Equatable {
    /// What is known about the other nodes' routes to the task.
    package enum Routes: Sendable, Equatable {
        /// The leader is collecting confirmations.
        case pending
        /// No other node routes to the task.
        case removed
        /// No confirmation will come, so a fixed delay replaces it.
        case unconfirmable
    }

    package enum Event: Sendable, Equatable {
        /// Answers ``Operation/countConnections``.
        case counted(Int)
        /// Answers ``Operation/runPreStop(_:timeout:)``, whether or not the command succeeded.
        case preStopEnded
    }

    package enum Operation: Sendable, Equatable {
        case countConnections
        case runPreStop(String, timeout: Duration)
        /// The new status message of the task.
        case report(String)
        /// The task gets its stop signal now.
        case finish(Summary)
    }

    package struct Summary: Sendable, Equatable {
        package var duration: Duration = .zero
        /// The leader did not report in time that the routes are removed.
        package var isUnconfirmed: Bool = false
        /// The connections that were still busy at `drain.timeout`.
        package var remainingConnections: Int = 0
    }

    private enum Phase: Sendable, Equatable { case routes, minimum, connections, preStop, finished }

    package static let pollInterval: Duration = .milliseconds(250)
    /// The status message after the drain. A restarted daemon that finds it does not drain the task again.
    package static let stoppingMessage: String = "stopping"
    /// Each status message is a write to the Raft log, so short drains report none and long ones few.
    private static let firstReportDelay: Duration = .seconds(1)
    private static let reportInterval: Duration = .seconds(2)

    /// When to call ``advance(_:routes:at:)`` again.
    package private(set) var deadline: Instant
    private let startedAt: Instant
    private var phase: Phase = .routes
    private var phaseStartedAt: Instant
    /// The last count; nil before the first.
    private var connections: Int?
    private var isCounting: Bool = false
    private var hasPreStopEnded: Bool = false
    private var message: String?
    private var nextReportAt: Instant
    private var summary: Summary = Summary()

    package init(at now: Instant) {
        (startedAt, phaseStartedAt, deadline) = (now, now, now)
        nextReportAt = now + Self.firstReportDelay
    }

    package var isWaitingForRoutes: Bool { phase == .routes }

    /// Records an answer. ``advance(_:routes:at:)`` acts on it.
    package mutating func receive(_ event: Event) {
        switch event {
        case .counted(let count): (connections, isCounting) = (count, false)
        case .preStopEnded: hasPreStopEnded = true
        }
    }

    /// The settings are passed each time, so that a changed option also applies to a drain in progress.
    package mutating func advance(_ settings: DrainSettings, routes: Routes, at now: Instant) -> [Operation] {
        var operations: [Operation] = []
        if phase == .routes {
            let limit: Duration = routes == .unconfirmable ? DrainSettings.fallbackDelay : DrainSettings.leaderTimeout
            if routes != .removed, now < phaseStartedAt + limit {
                return wait(upTo: limit, for: "other nodes to stop routing to the task", at: now)
            }
            summary.isUnconfirmed = routes == .pending
            (phase, phaseStartedAt) = (.minimum, now)
        }
        if phase == .minimum {
            if now < phaseStartedAt + settings.minimum {
                return wait(upTo: settings.minimum, for: "drain.min to pass", at: now)
            }
            (phase, phaseStartedAt, deadline) = (.connections, now, now)
        }
        if phase == .connections {
            if connections != 0, now < phaseStartedAt + settings.timeout { return poll(settings, at: now) }
            summary.remainingConnections = connections ?? 0
            (phase, phaseStartedAt) = (.preStop, now)
            if let command = settings.preStop {
                operations += report("draining: running the pre-stop command")
                operations.append(.runPreStop(command, timeout: settings.preStopTimeout))
            }
        }
        guard phase == .preStop else { return [] }
        if !hasPreStopEnded, now < phaseStartedAt + settings.preStopTimeout {
            deadline = phaseStartedAt + settings.preStopTimeout
            return operations
        }
        phase = .finished
        summary.duration = now - startedAt
        return operations + (message == nil ? [] : report(Self.stoppingMessage)) + [.finish(summary)]
    }

    private mutating func poll(_ settings: DrainSettings, at now: Instant) -> [Operation] {
        guard now >= deadline else { return [] }
        let count: [Operation] = isCounting ? [] : [.countConnections]
        isCounting = true
        let subject: String? = connections.map { $0 == 1 ? "1 open connection" : "\($0) open connections" }
        return count + wait(upTo: settings.timeout, for: subject, at: now)
    }

    private mutating func wait(upTo limit: Duration, for subject: String?, at now: Instant) -> [Operation] {
        deadline = min(phaseStartedAt + limit, now + Self.pollInterval)
        guard let subject, now >= nextReportAt else { return [] }
        let operations: [Operation] = report("draining: waiting for \(subject)")
        if !operations.isEmpty { nextReportAt = now + Self.reportInterval }
        return operations
    }

    private mutating func report(_ text: String) -> [Operation] {
        guard text != message else { return [] }
        message = text
        return [.report(text)]
    }
}
