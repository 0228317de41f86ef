/// The claim of a task that does not serve to its slot name and host name.
///
/// Members of a clustered database must find each other before any of them can be healthy. Where tasks share a name,
/// serving ones get it, and otherwise those with the lowest value, which are the likeliest to answer.
package enum NameClaim: Int, Sendable, Codable {
    /// It runs, but fails its readiness probe or belongs to a job.
    case running = 10
    /// Its process has started, and has yet to pass its health check or readiness probe.
    case starting = 20
    /// It drains or stops, and may answer until its process exits.
    case stopping = 30
    /// It has no process yet.
    case waiting = 40

    /// Nil for a task that serves, and for one that will not answer again.
    package init?(_ status: TaskStatus, desired: TaskState, isQuarantined: Bool) {
        guard !isQuarantined, !status.state.isTerminal, !status.isServing(desired: desired, isQuarantined: false)
        else { return nil }
        // Not the state `starting`: every task passes through it, which would cost all nodes one more update.
        let hasProcess: Bool = status.state >= .running || status.startedContainer != nil
        if desired > .complete || status.isWithdrawn {
            guard hasProcess else { return nil }
            self = .stopping
        } else if hasProcess {
            self = status.state == .running ? .running : .starting
        } else {
            self = .waiting
        }
    }
}
