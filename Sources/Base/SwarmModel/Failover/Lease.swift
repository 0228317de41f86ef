package import SwarmCore

/// The times of `fence.after`, and of a ``StorageFence``.
package enum Lease {
    package static let minimum: Duration = .seconds(5)
    /// A shorter lease may end during an election or a daemon's restart.
    package static let advisedMinimum: Duration = .seconds(15)
    package static let renewalInterval: Duration = .seconds(1)
    /// The end of a lease that no longer limits its task.
    package static let never: Instant = Instant(nanoseconds: .max)

    /// When a lease has surely ended. It allows for clocks whose rates differ by 5%, and for the kill itself.
    package static func withMargin(_ lease: Duration) -> Duration { lease + lease / 20 + .seconds(2) }
    /// The longest lease that has surely ended after `time`.
    package static func longest(within time: Duration?) -> Duration { ((time ?? .zero) - .seconds(2)) * 20 / 21 }
}

extension SwarmTask {
    /// Whether the task is fenced, and may have a process. Only its node's report or the end of its lease changes that.
    package var mayHoldLease: Bool {
        status.state >= .assigned && !status.state.isTerminal && (activeFence != nil || options.fenceAfter != nil)
    }
}
