/// The times of `fence.after`.
package enum Lease {
    package static let minimum: Duration = .seconds(5)
    /// A shorter lease may end during an election or a daemon's restart.
    package static let advisedMinimum: Duration = .seconds(15)
    package static let renewalInterval: Duration = .seconds(1)

    /// When a lease has surely ended. It allows for clocks whose rates differ by 5%, and for the kill itself.
    package static func withMargin(_ lease: Duration) -> Duration { lease + lease / 20 + .seconds(2) }
}

extension SwarmTask {
    /// Whether the task is fenced, and may have a process. Only its node's report or the end of its lease changes that.
    package var mayHoldLease: Bool {
        status.state >= .assigned && !status.state.isTerminal && options.fenceAfter != nil
    }
}
