package import SwarmCore

/// Decides how a node enters and leaves a swarm: which commands it accepts, which steps each takes, and what is undone
/// when a step fails.
///
/// One command runs at a time. The driver performs each step and reports how it ended.
package struct LifecycleMachine: Sendable {
    package enum State: Sendable, Equatable {
        case inactive
        /// The node's keys are encrypted on disk, and wait for `swarm unlock`.
        case locked
        case active
        /// The node is in a swarm, but could not reopen its session. It retries.
        case interrupted
    }

    package enum Command: Sendable, Equatable {
        /// The daemon started, and found a swarm on disk.
        case resume(isLocked: Bool)
        case initialize
        case forceNewCluster
        case join
        case restore
        case unlock
        case leave(force: Bool)
        /// Closes the session and opens it again: with other addresses, or after its log was lost.
        case restart
    }

    package enum Step: Sendable, Equatable {
        /// Checks the request and obtains the node's record and keys. Changes nothing on this node.
        case prepare
        /// Writes the record and keys. From then on the swarm survives a crash.
        case save
        /// Opens the log and the connections, and starts the node machine.
        case open
        /// Opens the session with the record that it had before this command.
        case reopen
        /// Commits a new swarm's first objects.
        case bootstrap
        /// Makes this manager the only member in its log.
        case rewriteLog
        /// Creates the log from a backup's state.
        case installSnapshot
        case awaitAdmission
        case awaitLeadership
        case transferLeadership
        /// Stops the node's tasks, and tells the other nodes that it leaves.
        case depart
        /// Removes task containers without an agent to stop them in order.
        case removeTasks
        /// Ends the session. Containers, kernel objects and files stay.
        case close
        /// Removes the swarm's files and networks.
        case erase
    }

    package enum Effect: Sendable, Equatable {
        case perform(Step)
        /// The command is over, with this error if it failed.
        case finish(SwarmError?)
    }

    /// What follows when a step fails.
    private enum Recovery: Sendable {
        case nothing
        /// The node forgets the swarm that it was entering.
        case erase
        case close
        /// The node continues with the swarm as it was.
        case reopen
        case interrupt
    }

    private struct Run: Sendable {
        var steps: [(step: Step, recovery: Recovery)]
        var failure: SwarmError?
    }

    package private(set) var state = State.inactive
    /// Whether the node's last swarm removed it. Reported until it is in another one.
    package var wasRemoved = false
    private var run: Run?
    /// The first delay is at least a second, because each attempt needs its own incarnation and those count seconds.
    private var retry = Retry(initial: .seconds(2), maximum: .seconds(30))

    package init() {}

    package var isChanging: Bool { run != nil }

    package func isRestartDue(at now: Instant) -> Bool { state == .interrupted && !isChanging && retry.isDue(at: now) }

    /// Starts a command, or refuses it without changing anything.
    package mutating func begin(_ command: Command) throws(SwarmError) -> Effect {
        if case .leave(let force) = command { try checkLeave(force: force) }
        guard !isChanging else { throw SwarmError(.unavailable, SwarmText.changing) }
        run = Run(steps: try steps(of: command))
        if case .resume(isLocked: true) = command { state = .locked }
        return next()
    }

    /// Reports how the last step ended.
    package mutating func finishStep(
        _ error: SwarmError?, at now: Instant, using generator: inout some RandomNumberGenerator
    ) -> Effect {
        guard let (step, planned) = run?.steps.first else { return .finish(error) }
        guard let error else {
            run?.steps.removeFirst()
            if step == .open || step == .reopen {
                (state, wasRemoved) = (.active, false)
                retry.reset()
            }
            if step == .erase { state = .inactive }
            return next()
        }
        // The daemon stays up, so that it can tell the remedy and leave.
        let recovery: Recovery = error.reason == .duplicateNode && planned == .close ? .interrupt : planned
        if recovery == .interrupt {
            state = .interrupted
            retry.failed(at: now, using: &generator)
        }
        // The client is told the first failure: later ones are failures of the recovery.
        run = Run(steps: Self.steps(of: recovery), failure: run?.failure ?? error)
        return next()
    }

    private mutating func next() -> Effect {
        if let step = run?.steps.first?.step { return .perform(step) }
        defer { run = nil }
        return .finish(run?.failure)
    }

    private func checkLeave(force: Bool) throws(SwarmError) {
        switch state {
        case .inactive: throw SwarmError(.unavailable, SwarmText.notMember)
        case .locked where !force: throw SwarmError(.unavailable, SwarmText.lockedLeave)
        case .interrupted where !force: throw SwarmError(.unavailable, SwarmText.interrupted)
        case .locked, .interrupted, .active: break
        }
    }

    private func steps(of command: Command) throws(SwarmError) -> [(step: Step, recovery: Recovery)] {
        switch (command, state) {
        case (.resume(isLocked: true), .inactive): []
        case (.resume, .inactive), (.unlock, .locked): [(.prepare, .nothing), (.open, .close)]
        case (.unlock, _): throw SwarmError(.conflict, state == .active ? "swarm is not locked" : SwarmText.notMember)
        case (.initialize, .inactive), (.forceNewCluster, .inactive):
            // Saved last: a crash before that leaves the node in no swarm, and the client was not told otherwise.
            [(.prepare, .nothing), (.open, .erase), (.bootstrap, .erase), (.save, .erase)]
        case (.join, .inactive):
            // Saved first: a manager has already admitted the node. A join that times out continues in the background.
            [(.prepare, .nothing), (.save, .erase), (.open, .erase), (.awaitAdmission, .nothing)]
        case (.restore, .inactive):
            // Saved before it opens: from then on the surviving nodes follow this manager.
            [
                (.prepare, .nothing), (.installSnapshot, .erase), (.save, .erase), (.open, .erase),
                (.awaitLeadership, .nothing),
            ]
        case (.forceNewCluster, .active):
            [
                (.prepare, .nothing), (.close, .reopen), (.rewriteLog, .reopen), (.open, .reopen),
                (.awaitLeadership, .nothing),
            ]
        case (.leave, .active): [(.prepare, .nothing), (.depart, .nothing), (.close, .nothing), (.erase, .nothing)]
        case (.leave, _): [(.removeTasks, .nothing), (.close, .nothing), (.erase, .nothing)]
        case (.restart, .active): [(.transferLeadership, .nothing)] + Self.steps(of: .reopen)
        case (.restart, .interrupted): Self.steps(of: .reopen)
        case (.restart, .inactive): throw SwarmError(.unavailable, SwarmText.notMember)
        case (_, .locked): throw SwarmError(.unavailable, SwarmText.locked)
        case (_, .active): throw SwarmError(.unavailable, SwarmText.alreadyMember)
        case (_, .interrupted): throw SwarmError(.unavailable, SwarmText.interrupted)
        }
    }

    private static func steps(of recovery: Recovery) -> [(step: Step, recovery: Recovery)] {
        switch recovery {
        case .nothing: []
        case .erase: [(.close, .nothing), (.erase, .nothing)]
        case .close, .interrupt: [(.close, .nothing)]
        case .reopen: [(.close, .nothing), (.reopen, .interrupt)]
        }
    }
}
